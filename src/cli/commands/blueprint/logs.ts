import type { Readable } from 'node:stream'
import type { RequestError } from 'got'
import { getBlueprintLog, type LogLine } from '../../../api-types/blueprints.ts'
import { err, ok } from '../../../base/result.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { targetOf, urlOf } from '../../../client/api.ts'
import { refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { connectionFailure } from '../../../client/server-failure.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type LogFlags = {
  readonly follow?: boolean
  readonly lines?: number
  /** Start time in Unix milliseconds. */
  readonly since?: number
}

/** Runs `aether logs`, which prints the output of a blueprint's instances on all nodes. */
export async function logs(
  blueprint: string,
  slice: string | undefined,
  { follow = false, lines, since }: LogFlags,
  { server, environment, json }: Session,
): CommandOutcome {
  const params = { name: blueprint }
  const query = { lines, slice, sinceMs: since, follow: follow || undefined }
  const download = await server.open(urlOf(server, getBlueprintLog, { params, query }))
  if (!download.ok) return download
  if (download.value === undefined) {
    // Repeat the request to get the server's explanation for the 404.
    const response = await server.request(
      'GET',
      targetOf(getBlueprintLog, { params, query: { lines, slice } }),
    )
    return response.ok ? err(refused(`${server.url} has no logs for ${blueprint}`)) : response
  }
  const { stdout } = environment
  let count = 0
  try {
    for await (const text of readLogLines(download.value.stream)) {
      const line = JSON.parse(text) as LogLine
      count++
      stdout.write(json ? `${text}\n` : `${formatLogLine(line)}\n`)
    }
  } catch (error) {
    return err(connectionFailure(server.url, error as RequestError))
  }
  if (follow) {
    const next = 'Use another node, which serves the same logs: --server <url>.'
    return err({ kind: 'no-connection', message: `${server.url} is stopping`, next })
  }
  const when = since === undefined ? 'yet' : `since ${formatUtcMinute(since)} UTC`
  const emptyMessage = count === 0 && !json ? `${blueprint} has no output ${when}.` : ''
  // The log lines were already printed as they arrived.
  return ok({ data: undefined, text: emptyMessage })
}

/** Splits a log stream into lines, each of which is a JSON document. */
export async function* readLogLines(stream: Readable): AsyncGenerator<string> {
  let rest = ''
  for await (const chunk of stream.setEncoding('utf8') as AsyncIterable<string>) {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop() ?? ''
    // Empty lines are keep-alives.
    yield* lines.filter((line) => line !== '')
  }
}

/** Formats a log line, stripping colours and control characters. */
function formatLogLine({ instance, timeMs, stream, text }: LogLine): string {
  const time = new Date(timeMs).toISOString().slice('YYYY-MM-DDT'.length, -'Z'.length)
  const mark = stream === 'aether' ? ' --' : ''
  return `${time} ${instance}${mark} ${plain(text)}`
}
