/**
 * The lines by which `aether mirror wanted` describes its list. They request nothing. Each is one
 * word, which mail cannot wrap, and a comment for versions before 0.11.0. No coordinates have a
 * `=`, so a line that a reviewer has commented out never becomes one.
 */
import type { ListKind, ProjectContext } from './wanted.ts'

const KIND = /^[\s"]*#list=(projects|requests)[\s",;]*(?:#|$)/

const CONTEXT = /^([\s"]*)(#(under|uses)=)/

export function formatMarks(context: ProjectContext<string> | undefined): readonly string[] {
  if (context === undefined) return ['#list=requests']
  return [
    '#list=projects',
    ...context.under.map((name) => `#under=${name}`),
    ...context.uses.map((name) => `#uses=${name}`),
  ]
}

/** Returns the kind of a list. Of several joined lists, one without projects decides. */
export function kindOf(lines: readonly string[]): ListKind | undefined {
  const kinds = lines.flatMap((line) => KIND.exec(line)?.[1] ?? [])
  if (kinds.length === 0) return undefined
  return kinds.includes('requests') ? 'requests' : 'projects'
}

export function roleOf(line: string): keyof ProjectContext | undefined {
  return CONTEXT.exec(line)?.[3] as keyof ProjectContext | undefined
}

/** Blanks a line's prefix, so that the rest is reviewed and wrapped like any entry. */
export function withoutRole(line: string): string {
  return line.replace(CONTEXT, (_, start, prefix) => start + ' '.repeat(prefix.length))
}
