import { createHash, randomBytes } from 'node:crypto'
import { createWriteStream, rmSync } from 'node:fs'
import { realpath, rm, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve as resolvePath } from 'node:path'
import { Transform, type Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { RequestError } from 'got'
import { renameDurably } from '../../../base/durable-file.disk.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'
import type { Download } from '../../../client/server.ts'
import { connectionFailure } from '../../../client/server-failure.ts'
import {
  artifactPath,
  formatCoordinates,
  parseChecksumFile,
  parseCoordinates,
} from '../../../maven/index.ts'
import { Progress } from '../../output/progress.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { chooseVersion } from './choice.ts'
import { explainMissingFile } from './missing.ts'

/** Implements `aether resolve`. Downloads one file of an artifact, and verifies its checksum. */
export async function resolve(
  wanted: string,
  output: string | undefined,
  session: Session,
): CommandOutcome {
  if (output === '-' && session.json) {
    return err(badUsage('--json and -o - cannot both write to stdout', 'Specify a file with -o.'))
  }
  const repository = session.repository ?? 'public'
  const chosen = await chooseVersion(wanted, repository, session)
  if (!chosen.ok) return chosen
  const text = chosen.value
  const coordinates = parseCoordinates(markGradleNotation(text))
  if (!coordinates.ok) {
    return err(
      badUsage(
        `"${text}": ${coordinates.error.detail}`,
        'Examples: org.slf4j:slf4j-api:2.0.16, g:a:1.0:sources, g:a:1.0@pom, g:a:war:1.0, g:a:RELEASE, "g:a:[1.0,2.0)".',
      ),
    )
  }
  const path = artifactPath(coordinates.value)
  const url = session.server.urlOf(repository, path)
  const download = await session.server.open(url)
  if (!download.ok) return download
  if (download.value === undefined) {
    return err(await explainMissingFile(text, coordinates.value, repository, session))
  }
  const target = output ?? basename(path)
  const received = await receive(download.value, url, target, session)
  if (!received.ok) return received
  const data = {
    coordinates: formatCoordinates(coordinates.value),
    url,
    file: target === '-' ? undefined : resolvePath(session.environment.cwd, target),
    ...received.value,
  }
  if (target === '-') return ok({ data, text: '' })
  return ok({
    data,
    text: `${data.coordinates} was saved to ${data.file} (${data.sizeBytes} bytes)`,
  })
}

/**
 * Appends `@jar` to Gradle's `g:a:1.0:sources`, so that it is not parsed as Maven's `g:a:war:1.0`.
 * The third part is taken to be a version if it begins with a digit.
 */
function markGradleNotation(text: string): string {
  return /^[^:@]+:[^:@]+:\d[^:@]*:[^:@]+$/.test(text) ? `${text}@jar` : text
}

type Received = { readonly sizeBytes: number; readonly sha256: string; readonly sha1: string }

/** Writes the download to `target`. A regular file is replaced only after verification. */
async function receive(
  download: Download,
  url: string,
  target: string,
  session: Session,
): Promise<Result<Received, Failure>> {
  const { cwd, stdout } = session.environment
  if (target === '-') return transfer(download, url, session, stdout, 'stdout')
  const targetPath = resolvePath(cwd, target)
  // Follow symlinks, so that a link such as /dev/stdout is not itself replaced.
  const path = await realpath(targetPath).catch(() => targetPath)
  if (await isSpecialFile(path)) {
    return transfer(download, url, session, createWriteStream(path), target)
  }
  const temporary = join(dirname(path), `.${basename(path)}.${randomBytes(4).toString('hex')}.part`)
  const removeListeners = removeOnSignal(temporary)
  try {
    const file = createWriteStream(temporary, { flags: 'wx', flush: true })
    const received = await transfer(download, url, session, file, target)
    if (received.ok) await renameDurably(temporary, path)
    return received
  } catch (error) {
    return err(fileFailure(target, error))
  } finally {
    // After a successful rename, the temporary file is already gone.
    await rm(temporary, { force: true })
    removeListeners()
  }
}

/** Deletes the file if a signal terminates the process. Returns a function that cancels this. */
function removeOnSignal(path: string): () => void {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  const removeListeners = () => {
    for (const name of signals) process.off(name, onSignal)
  }
  const onSignal = (signal: NodeJS.Signals) => {
    rmSync(path, { force: true })
    // Raise the signal again without listeners, so that it has its default effect.
    removeListeners()
    process.kill(process.pid, signal)
  }
  for (const name of signals) process.on(name, onSignal)
  return removeListeners
}

/**
 * Reports whether the path exists and is not a regular file. A device or pipe must be written in
 * place, never replaced.
 */
async function isSpecialFile(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined)
  return found !== undefined && !found.isFile()
}

/** Copies the bytes into `sink` and verifies the server's checksum. */
async function transfer(
  download: Download,
  url: string,
  session: Session,
  sink: Writable,
  sinkName: string,
): Promise<Result<Received, Failure>> {
  const sha256 = createHash('sha256')
  const sha1 = createHash('sha1')
  let sizeBytes = 0
  const progress = new Progress(session, sinkName, download.sizeBytes)
  const measure = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      sha256.update(chunk)
      sha1.update(chunk)
      sizeBytes += chunk.length
      progress.show(sizeBytes)
      done(null, chunk)
    },
  })
  try {
    await pipeline(download.stream, measure, sink, { end: sink !== session.environment.stdout })
  } catch (error) {
    // Download errors come from `got`. All other errors come from writing to the sink.
    if (error instanceof RequestError) return err(connectionFailure(session.server.url, error))
    return err(fileFailure(sinkName, error))
  } finally {
    progress.end()
  }
  const received = { sizeBytes, sha256: sha256.digest('hex'), sha1: sha1.digest('hex') }
  return verifyChecksum(received, download, url, session)
}

/** Compares the download with the SHA-256 in its response, or else with its `.sha1` file. */
async function verifyChecksum(
  received: Received,
  download: Download,
  url: string,
  session: Session,
): Promise<Result<Received, Failure>> {
  const damaged = (expected: string, actual: string) =>
    err(
      refused(
        `${url} was damaged in transit: its checksum is ${actual}, but the server reports ${expected}`,
      ),
    )
  if (download.sha256 !== undefined) {
    if (download.sha256 === received.sha256) return ok(received)
    return damaged(download.sha256, received.sha256)
  }
  const file = await session.server.read(`${url}.sha1`)
  if (!file.ok) return file
  if (file.value === undefined) {
    return err(refused(`the server has no checksum for ${url}, so it cannot be verified`))
  }
  const sha1 = parseChecksumFile(new TextDecoder().decode(file.value), 'sha1')
  if (!sha1.ok) return err(refused(`${url}.sha1 is not a valid checksum: ${sha1.error.detail}`))
  return sha1.value === received.sha1 ? ok(received) : damaged(sha1.value, received.sha1)
}
