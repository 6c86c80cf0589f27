/** Builds the URLs of the source viewer and comparisons. Users share them, so keep them stable. */
import type { Gav } from '../../maven/model/index.ts'
import { queryOf } from '../api/client.ts'
import { encodePath, href } from '../location.ts'

export type SourceVersion = Gav & { readonly repository?: string | undefined }

type Query = { readonly class?: string | undefined; readonly guessed?: true | undefined }

/** Returns the URL of a file or directory. With `class`, the page looks for that class's file. */
export function sourceHref(
  { groupId, artifactId, version, repository }: SourceVersion,
  path = '',
  query: Query = {},
): string {
  const root = href`/sources/${groupId}/${artifactId}/${version}/`
  return root + encodePath(path) + queryOf({ ...query, repository })
}

/** The old side of a comparison that starts from each dependent's own version. */
export const IN_USE = 'in use'

/** Returns the URL that shows who can upgrade `group:artifact` to `to`, with `others`. */
export function upgradeHref(library: string, to: string, others: readonly string[] = []): string {
  const [groupId = '', artifactId = ''] = library.split(':')
  return (
    href`/compare/${groupId}/${artifactId}` +
    queryOf({ from: IN_USE, to, with: others.join() || undefined })
  )
}

/** Returns the URL of the page that finds a class's library. */
export function classHref(className: string, jar?: string, line?: number): string {
  return href`/classes/${className}` + queryOf({ jar }) + (line ? `#L${line}` : '')
}
