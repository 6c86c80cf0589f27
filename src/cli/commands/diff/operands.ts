import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'

/** What to compare. The server chooses a missing version, and a local jar may name its artifact. */
export type Operands = {
  readonly artifact: string | undefined
  readonly from: string | undefined
  readonly to: string | undefined
  readonly local: { readonly path: string; readonly side: 'from' | 'to' } | undefined
}

type Operand = {
  readonly artifact?: string
  readonly version?: string | undefined
  readonly path?: string
}

export const EXAMPLE = 'For example: aether diff com.acme:money:1.0 1.1'

export function parseOperands(
  first: string,
  second: string | undefined,
): Result<Operands, Failure> {
  const old = parseOperand(first)
  const now = second === undefined ? {} : parseOperand(second)
  if (old === undefined || now === undefined) {
    return err(
      badUsage(`"${old ? second : first}" is neither a jar nor group:artifact:version`, EXAMPLE),
    )
  }
  if (old.path && now.path) {
    return err(
      badUsage('only one side can be a local jar', 'Specify a stored version as the other side.'),
    )
  }
  if (old.artifact && now.artifact && old.artifact !== now.artifact) {
    return err(badUsage(`${old.artifact} and ${now.artifact} are different artifacts`, EXAMPLE))
  }
  const path = old.path ?? now.path
  // A jar on its own is the upcoming release.
  const side = old.path && second !== undefined ? 'from' : 'to'
  return ok({
    artifact: old.artifact ?? now.artifact,
    from: old.version,
    to: now.version,
    local: path === undefined ? undefined : { path, side },
  })
}

function parseOperand(text: string): Operand | undefined {
  if (/[\\/]|\.[jw]ar$/i.test(text)) return { path: text }
  const parts = text.split(':')
  if (parts.length > 3 || parts.includes('')) return undefined
  if (parts.length === 1) return { version: text }
  return { artifact: parts.slice(0, 2).join(':'), version: parts[2] }
}
