import { logicalLines } from '../../../../base/properties.ts'
import { hasProperty, propertiesIn, withoutProperties } from '../gradle-properties.ts'
import { type FileVersions, TOKEN_USER, type UndoResult } from './undone.ts'

/** Removes Aether's login from a properties file, and restores the login that it replaced. */
export function undoLogin(
  { text, original }: FileVersions,
  userKey: string,
  keys: readonly string[],
): UndoResult {
  const properties = propertiesIn(text)
  if (properties.get(userKey) !== TOKEN_USER) return { text, steps: [] }
  const kept = withoutProperties(text, keys)
  const backupHasAetherLogin = propertiesIn(original).get(userKey) === TOKEN_USER
  const userText = backupHasAetherLogin ? '' : original
  const replaced = logicalLines(userText).filter((line) => hasProperty(line, keys))
  const gap = replaced.length > 0 && /[^\r\n]$/.test(kept) ? '\n' : ''
  const steps = [`removed ${keys.filter((key) => properties.has(key)).join(', ')}`]
  if (replaced.length > 0) steps.push('restored your earlier login')
  return { text: kept + gap + replaced.join(''), steps, hadToken: true }
}
