import { execFile } from 'node:child_process'
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { promisify } from 'node:util'
import type { ProcessEntry } from './family.ts'

/**
 * All processes that this one can see, without those that have ended and wait for their parents to
 * notice.
 */
export async function listProcesses(): Promise<readonly ProcessEntry[]> {
  if (!HAS_PROC) return listByCommand()
  return readdirSync('/proc').flatMap((name) => {
    const stat = /^\d+$/.test(name) ? readProc(`${name}/stat`) : undefined
    return stat === undefined ? [] : parseStat(stat)
  })
}

/**
 * The memory of a process tree. Shared pages count once: several processes of one program have its
 * code, and a database its buffers, in common.
 */
export function memoryOf(family: readonly ProcessEntry[]): number {
  let own = 0
  let shared = 0
  for (const { pid, memoryBytes } of family) {
    const status = HAS_PROC ? readProc(`${pid}/status`) : undefined
    own += status === undefined ? (memoryBytes ?? 0) : kilobytes(status, 'RssAnon')
    if (status !== undefined) {
      shared = Math.max(shared, kilobytes(status, 'RssFile') + kilobytes(status, 'RssShmem'))
    }
  }
  return own + shared
}

/** See proc(5). The name of the program is in parentheses, and may contain some itself. */
function parseStat(stat: string): readonly ProcessEntry[] {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const [state, parent, group] = fields
  if (state === 'Z') return []
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)
  return [
    {
      pid: Number.parseInt(stat, 10),
      parent: Number(parent),
      group: Number(group),
      start: `${BOOT}/${fields[19]}`,
      cpuMs: ticks * TICK_MS,
    },
  ]
}

async function listByCommand(): Promise<readonly ProcessEntry[]> {
  // One option each: what follows an equals sign is a heading up to its end.
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'rss', 'time', 'lstart']
  const env = { LC_ALL: 'C', PATH: '/bin:/usr/bin' }
  const { stdout } = await promisify(execFile)(
    'ps',
    ['-A', ...columns.flatMap((name) => ['-o', `${name}=`])],
    { env, maxBuffer: TABLE_BYTES_MAX },
  )
  return stdout.split('\n').flatMap((line) => {
    const [pid, parent, group, state = 'Z', rss, time = '', ...start] = line.trim().split(/\s+/)
    if (state.startsWith('Z')) return []
    return [
      {
        pid: Number(pid),
        parent: Number(parent),
        group: Number(group),
        start: start.join(' '),
        cpuMs: parseTime(time),
        memoryBytes: Number(rss) * 1_024,
      },
    ]
  })
}

/** `1-02:03:04`, `02:03:04` or `3:04.56`. */
function parseTime(time: string): number {
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = time.split(/[-:]/).map(Number).reverse()
  return Math.round((((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1_000)
}

function kilobytes(status: string, field: string): number {
  const start = status.indexOf(`${field}:`)
  return start === -1 ? 0 : Number.parseInt(status.slice(start + field.length + 1), 10) * 1_024
}

/**
 * Undefined when the process has gone. Reads into one buffer for all, since `readFile` takes 64 KB
 * for each file of unknown size.
 */
function readProc(path: string): string | undefined {
  let file: number | undefined
  try {
    file = openSync(`/proc/${path}`, 'r')
    return page.toString('latin1', 0, readSync(file, page))
  } catch {
    return undefined
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

/** The files that are read here have some hundred bytes, at most 2 KB. */
const page = Buffer.alloc(4_096)

const HAS_PROC = process.platform === 'linux'

/** Some hundred thousand processes. */
const TABLE_BYTES_MAX = 32 * 1_024 * 1_024

/** Start times count from it. */
const BOOT = HAS_PROC ? readProc('sys/kernel/random/boot_id')?.trim() : undefined

/** Linux reports times in hundredths of a second (USER_HZ), whatever the kernel counts in. */
const TICK_MS = 10
