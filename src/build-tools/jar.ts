import { fromBufferPromise, type ZipFile } from 'yauzl'
import { POM_BYTES_MAX } from '../base/pom-limit.ts'
import { err, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import { type Failure, fileFailure, refused } from '../client/failure.ts'
import { type ArchivedFile, listEmbeddedProjects } from '../safeguards/upload/embedded-projects.ts'
import type { EmbeddedProject } from '../safeguards/upload/project-choice.ts'
import { openZip, readEntry, readEntryStart } from '../slice/zip.disk.ts'

/**
 * Reads the Maven projects embedded under `META-INF/maven` in a jar. Other entries are not read.
 */
export async function readEmbeddedProjects(
  path: string,
): Promise<Result<readonly EmbeddedProject[], Failure>> {
  let zip: ZipFile
  try {
    zip = await openZip(path)
  } catch (error) {
    if (error instanceof Error && 'code' in error) return err(fileFailure(path, error))
    return err(refused(`${path} is not a jar: ${errorMessage(error)}`))
  }
  try {
    const projects = await listEmbeddedProjects(listFiles(zip))
    return projects.ok ? projects : err(refused(`${path} ${projects.error}`))
  } catch (error) {
    return err(refused(`${path} is damaged: ${errorMessage(error)}`))
  } finally {
    zip.close()
  }
}

/**
 * Reads the first jar entry whose name matches `name`. Returns undefined if there is no such entry,
 * if it is larger than `POM_BYTES_MAX`, or if the jar is unreadable.
 */
export async function readFromJar(
  pathOrBytes: string | Uint8Array,
  name: RegExp,
): Promise<Uint8Array | undefined> {
  const opening =
    typeof pathOrBytes === 'string'
      ? openZip(pathOrBytes)
      : fromBufferPromise(Buffer.from(pathOrBytes))
  const zip = await opening.catch(() => {})
  if (zip === undefined) return undefined
  try {
    for await (const entry of zip.eachEntry()) {
      if (!name.test(entry.fileName)) continue
      if (entry.uncompressedSize > POM_BYTES_MAX) return undefined
      return await readEntryStart(zip, entry, POM_BYTES_MAX)
    }
    return undefined
  } catch {
    return undefined
  } finally {
    zip.close()
  }
}

async function* listFiles(zip: ZipFile): AsyncIterable<ArchivedFile> {
  for await (const entry of zip.eachEntry()) {
    yield { name: entry.fileName, read: (bytesMax) => readEntry(zip, entry, bytesMax) }
  }
}
