import type { CompareRequest } from '../../../api-types/compare.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'

/** The server chooses a missing version. */
type Versions = { readonly from: string | undefined; readonly to: string | undefined }

/** A local jar. Without `artifact`, its POM must name that. */
export type LocalOperand = Versions & {
  readonly artifact: string | undefined
  readonly path: string
  readonly side: 'from' | 'to'
}

export type Operands =
  | {
      readonly kind: 'stored'
      readonly request: Pick<CompareRequest, 'artifact' | 'from' | 'to' | 'with'>
    }
  | { readonly kind: 'jar' | 'release'; readonly jars: readonly LocalOperand[] }

type Operand = {
  readonly artifact?: string
  readonly version?: string | undefined
  readonly path?: string
}

const EXAMPLE = 'For example: aether diff com.acme:money:1.0 1.1'

/** The other jars that a wildcard finds in a build's directory. */
const BY_PRODUCT = /-(?:sources|javadoc|tests)\.jar$|(?:^|[\\/])original-[^\\/]*$/

export function parseOperands(
  words: readonly string[],
  { fromUsed }: { readonly fromUsed?: boolean | undefined },
): Result<Operands, Failure> {
  const operands: Operand[] = []
  for (const word of words) {
    const operand = parseOperand(word)
    if (operand === undefined) {
      return err(badUsage(`"${word}" is neither a jar nor group:artifact:version`, EXAMPLE))
    }
    operands.push(operand)
  }
  const [first = {}, second] = operands
  const areLibraries = operands.every(({ artifact }) => artifact !== undefined)
  if (areLibraries && operands.some(({ artifact }) => artifact !== first.artifact)) {
    return parseUpgrade(operands, fromUsed)
  }
  if (operands.length > 2 || (first.path && second?.path)) return parseRelease(operands)
  if (second !== undefined) return parsePair(first, second)
  // A jar on its own is the upcoming release, and `--from-used` supplies the old versions.
  return first.path || fromUsed ? parsePair({}, first) : parsePair(first, {})
}

/** Parses the new versions of several libraries. */
function parseUpgrade(operands: readonly Operand[], fromUsed = false): Result<Operands, Failure> {
  const [{ artifact = '', version: to } = {}, ...others] = operands
  if (!fromUsed) {
    const other = others.find((it) => it.artifact !== artifact)?.artifact
    const next = 'To check them as one upgrade, name their new versions and add --from-used.'
    return err(badUsage(`${artifact} and ${other} are different artifacts`, next))
  }
  const names = others.map((it) => `${it.artifact}:${it.version ?? 'latest'}`)
  return ok({ kind: 'stored', request: { artifact, to, with: names } })
}

function parsePair(old: Operand, now: Operand): Result<Operands, Failure> {
  const artifact = old.artifact ?? now.artifact
  const versions = { from: old.version, to: now.version }
  const path = old.path ?? now.path
  if (path !== undefined) {
    const side = old.path ? 'from' : 'to'
    return ok({ kind: 'jar', jars: [{ ...versions, artifact, path, side }] })
  }
  if (artifact === undefined) return err(badUsage('no group:artifact was specified', EXAMPLE))
  return ok({ kind: 'stored', request: { ...versions, artifact } })
}

/** Parses jars, each of which may follow its `group:artifact[:old version]`. */
function parseRelease(all: readonly Operand[]): Result<Operands, Failure> {
  const operands = all.filter(({ path }) => !BY_PRODUCT.test(path ?? ''))
  const jars = operands.flatMap(({ path }, index): LocalOperand[] => {
    const { artifact, version } = operands[index - 1] ?? {}
    return path ? [{ artifact, from: version, to: undefined, path, side: 'to' }] : []
  })
  const named = jars.filter(({ artifact }) => artifact !== undefined)
  if (jars.length > 0 && jars.length + named.length === operands.length)
    return ok({ kind: 'release', jars })
  const example = 'For example: aether diff api/target/api-1.1.jar com.acme:core core-1.1.jar'
  return err(
    badUsage('a release is a list of jars, each of which may follow its artifact', example),
  )
}

function parseOperand(text: string): Operand | undefined {
  if (/[\\/]|\.[jw]ar$/i.test(text)) return { path: text }
  const parts = text.split(':')
  if (parts.length > 3 || parts.includes('')) return undefined
  if (parts.length === 1) return { version: text }
  return { artifact: parts.slice(0, 2).join(':'), version: parts[2] }
}
