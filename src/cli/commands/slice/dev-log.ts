import { relative, sep } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { getBlueprintLog, type LogLine } from '../../../api-types/blueprints.ts'
import { targetOf } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'
import { readLogLines } from '../blueprint/logs.ts'
import type { Project } from './project.ts'

/** Prints new output from a blueprint's instances until `signal` is aborted. */
export async function followLog(
  blueprint: string,
  projects: readonly Project[],
  { server, environment }: Session,
  signal: AbortSignal,
): Promise<void> {
  const query = { lines: 0, follow: true }
  const path = targetOf(getBlueprintLog, { params: { name: blueprint }, query })
  while (!signal.aborted) {
    const download = await server.open(server.url + path)
    const stream = download.ok ? download.value?.stream : undefined
    if (stream === undefined) {
      await sleep(RETRY_MS)
      continue
    }
    signal.addEventListener('abort', () => stream.destroy())
    try {
      for await (const line of readLogLines(stream)) {
        environment.stdout.write(`${formatLine(JSON.parse(line) as LogLine, projects)}\n`)
      }
    } catch {
      // The node has stopped, or this command is exiting.
    }
  }
}

const RETRY_MS = 100

/** Formats a log line as `place-order | message field=value`. Lines from `context.log` are JSON. */
function formatLine({ instance, text }: LogLine, projects: readonly Project[]): string {
  const slice = instance.split('.')[1] ?? instance
  const folder = projects.find(({ artifactId }) => artifactId === slice)?.folder
  const withSourcePaths = (line: string) =>
    folder === undefined ? line : line.replace(UNPACKED_JAR_PATH, sourceFolder(folder))
  return formatMessage(text)
    .split('\n')
    .map((line) => `${slice} | ${plain(withSourcePaths(line))}`)
    .join('\n')
}

function sourceFolder(folder: string): string {
  const path = relative('', folder)
  return path === '' ? '' : path + sep
}

/** Pattern for the directory into which a running slice's jar is unpacked. */
const UNPACKED_JAR_PATH = /(?:file:\/\/)?\/[^\s()]*\/jars\/[0-9a-f]{64}\/files\/?/g

function formatMessage(text: string): string {
  if (!text.startsWith('{')) return text
  try {
    const { level, message, ...fields } = JSON.parse(text)
    if (typeof message !== 'string') return text
    const levelLabel = level === 'info' ? [] : [String(level).toUpperCase()]
    const pairs = Object.entries(fields).map(([name, value]) => {
      return `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`
    })
    return [...levelLabel, message, ...pairs].join(' ')
  } catch {
    return text
  }
}
