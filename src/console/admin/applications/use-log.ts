import { useEffect, useState } from 'preact/hooks'
import type { LogLine } from '../../../api-types/blueprints.ts'
import { type Problem, problemOf } from '../../api/api-error.ts'
import { queryOf, request } from '../../api/client.ts'
import { href } from '../../location.ts'

export type NumberedLine = LogLine & { readonly number: number }

/** A browser lays this many out several times a second. `aether logs` has more. */
export const LINES_MAX = 1_000

/** A busy application writes thousands of lines a second, which are shown in batches. */
const SHOW_INTERVAL_MS = 250

/** After the stream has ended, such as with a restart of the node. */
const RECONNECT_MS = 2_000

type Log = { readonly lines: readonly NumberedLine[] | undefined; readonly problem?: Problem }

/** The last lines of a blueprint's instances, or of one, and those to come. */
export function useLog(blueprint: string, instanceId: string, isFollowing: boolean): Log {
  const [log, setLog] = useState<Log>({ lines: undefined })
  useEffect(() => {
    if (!isFollowing) return undefined
    const following = new AbortController()
    const { signal } = following
    const [slice, instance] = instanceId === '' ? [] : instanceId.split('.').slice(1)
    const query = queryOf({ follow: true, lines: LINES_MAX, slice, instance })
    let received: NumberedLine[] | undefined
    let number = 0
    let isShown = true
    const follow = async () => {
      const response = await request(href`/api/v1/blueprints/${blueprint}/log` + query, { signal })
      received = []
      isShown = false
      for await (const lines of jsonLines<LogLine>(response)) {
        received = [...received, ...lines.map((line) => ({ ...line, number: number++ }))].slice(
          -LINES_MAX,
        )
        isShown &&= lines.length === 0
      }
    }
    const fail = (cause: unknown) =>
      signal.aborted || setLog({ lines: received, problem: problemOf(cause) })
    const connect = () => {
      if (!signal.aborted)
        void follow()
          .catch(fail)
          .then(() => setTimeout(connect, RECONNECT_MS))
    }
    const timer = setInterval(() => {
      if (!isShown) setLog({ lines: received })
      isShown = true
    }, SHOW_INTERVAL_MS)
    connect()
    return () => {
      following.abort()
      clearInterval(timer)
    }
  }, [blueprint, instanceId, isFollowing])
  return log
}

/** The documents of each piece that arrives. Empty lines are the node's heartbeats. */
async function* jsonLines<T>({ body }: Response): AsyncIterable<T[]> {
  if (body === null) return
  const reader = body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const lines = (rest + read.value).split('\n')
    rest = lines.pop() ?? ''
    yield lines.filter((line) => line !== '').map((line) => JSON.parse(line))
  }
}
