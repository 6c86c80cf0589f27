/** The fields of Nexus's upload form for raw repositories. */
import { ok, type Result } from '../../../base/result.ts'
import { checkPath } from '../../model/path.ts'
import { invalid, type Refusal } from '../../model/refusal.ts'

export const RAW_FILE = /^raw\.asset\d*$/

export const RAW_FIELD = /^raw\.(?:directory|asset\d*\.filename)$/

/** Returns the path of the file in the field `name`. Extra slashes are ignored, as in Nexus. */
export function rawPathOf(
  fields: ReadonlyMap<string, string>,
  name: string,
): Result<string, Refusal> {
  const directory = fields.get('raw.directory')?.trim()
  const filename = fields.get(`${name}.filename`)?.trim()
  if (!directory) return invalid('raw.directory is missing. For the root directory, use /.')
  if (!filename) return invalid(`${name}.filename is missing.`)
  const segments = `${directory}/${filename}`.split('/')
  const path = segments.filter((segment) => segment !== '' && segment !== '.').join('/')
  const checked = checkPath(path)
  return checked.ok ? ok(path) : invalid(`${name}: ${checked.error.detail}`)
}
