import { useEffect, useState } from 'preact/hooks'
import type { LogLine } from '../../../api-types/blueprints.ts'
import { type Problem, problemOf } from '../../api/api-error.ts'
import { queryOf, request } from '../../api/client.ts'
import { href } from '../../location.ts'

export type NumberedLine = LogLine & { readonly number: number }

/**
 * Line limit, low enough for a browser to render several times a second. `aether logs` can show
 * more.
 */
export const LINES_MAX = 1_000

/** Render interval. Lines are batched, because a busy application writes thousands per second. */
const RENDER_INTERVAL_MS = 250

/** Delay before reconnecting after the stream closes, for example when the node restarts. */
const RECONNECT_MS = 2_000

type Log = { readonly lines: readonly NumberedLine[] | undefined; readonly problem?: Problem }

/** Returns the latest log lines of one or all of a blueprint's instances, and follows new lines. */
export function useLog(blueprint: string, instanceId: string, isFollowing: boolean): Log {
  const [log, setLog] = useState<Log>({ lines: undefined })
  useEffect(() => {
    if (!isFollowing) return undefined
    const controller = new AbortController()
    const { signal } = controller
    // An id is `blueprint.slice.instance`. The empty id has no such parts, and selects all logs.
    const [, slice, instance] = instanceId.split('.')
    const query = queryOf({ follow: true, lines: LINES_MAX, slice, instance })
    let received: NumberedLine[] | undefined
    let nextNumber = 0
    let needsRender = false
    const follow = async () => {
      const response = await request(href`/api/v1/blueprints/${blueprint}/log` + query, { signal })
      received = []
      needsRender = true
      for await (const lines of readJsonLines<LogLine>(response)) {
        const numbered = lines.map((line, index) => ({ ...line, number: nextNumber + index }))
        nextNumber += lines.length
        received = [...received, ...numbered].slice(-LINES_MAX)
        if (lines.length > 0) needsRender = true
      }
    }
    const fail = (cause: unknown) => {
      if (!signal.aborted) setLog({ lines: received, problem: problemOf(cause) })
    }
    const connect = () => {
      if (signal.aborted) return
      void follow()
        .catch(fail)
        .then(() => setTimeout(connect, RECONNECT_MS))
    }
    const timer = setInterval(() => {
      if (needsRender) setLog({ lines: received })
      needsRender = false
    }, RENDER_INTERVAL_MS)
    connect()
    return () => {
      controller.abort()
      clearInterval(timer)
    }
  }, [blueprint, instanceId, isFollowing])
  return log
}

/** Yields the JSON documents in each received chunk. Skips empty lines, which are heartbeats. */
async function* readJsonLines<T>({ body }: Response): AsyncIterable<T[]> {
  if (body === null) return
  const reader = body.pipeThrough(new TextDecoderStream()).getReader()
  let partialLine = ''
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (partialLine + chunk.value).split('\n')
    partialLine = lines.pop() ?? ''
    yield lines.filter((line) => line !== '').map((line) => JSON.parse(line))
  }
}
