import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import { decodeUserText } from '../../base/user-text.ts'
import { type Failure, fileFailure } from '../../client/failure.ts'
import { plain } from '../../client/plain.ts'

/**
 * Formats the line for a file that was not imported. `--accept-leftovers` reads the same format.
 */
export function leftoverLine(place: string, why: string): string {
  return `${plain(place)}: ${plain(why)}`
}

/** Reports whether the user has accepted that the file at this path or URL is not imported. */
export type IsAccepted = (place: string) => boolean

/** Reads the `--accept-leftovers` file. Each line has a path or URL, and optionally a reason. */
export async function readAccepted(
  path: string | undefined,
  cwd: string,
): Promise<Result<IsAccepted, Failure>> {
  if (path === undefined) return ok(() => false)
  const bytes = await readFile(resolve(cwd, path)).then(ok, err)
  if (!bytes.ok) return err(fileFailure(path, bytes.error))
  const places = new Set<string>()
  for (const line of decodeUserText(bytes.value).split(/\r?\n/)) {
    // A path may itself contain the separator, so accept every possible split of the line.
    for (const { index } of line.matchAll(/: |\s*$/g)) places.add(line.slice(0, index))
  }
  return ok((place) => places.has(plain(place)))
}
