import { execFile } from 'node:child_process'
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { promisify } from 'node:util'
import type { ProcessEntry } from './family.ts'

/** Lists all visible processes, except zombies. */
export async function listProcesses(): Promise<readonly ProcessEntry[]> {
  if (!HAS_PROC) return listWithPs()
  return readdirSync('/proc').flatMap((name) => {
    const stat = /^\d+$/.test(name) ? readProc(`${name}/stat`) : undefined
    return stat === undefined ? [] : parseStat(stat)
  })
}

/**
 * Estimates the memory usage of a process tree. Shared pages, such as program code or a database's
 * buffers, are counted only for the process that has the most of them.
 */
export function measureMemory(family: readonly ProcessEntry[]): number {
  let privateBytes = 0
  let sharedBytes = 0
  for (const { pid, memoryBytes } of family) {
    const status = HAS_PROC ? readProc(`${pid}/status`) : undefined
    if (status === undefined) {
      privateBytes += memoryBytes ?? 0
      continue
    }
    privateBytes += statusBytes(status, 'RssAnon')
    const mappedBytes = statusBytes(status, 'RssFile') + statusBytes(status, 'RssShmem')
    sharedBytes = Math.max(sharedBytes, mappedBytes)
  }
  return privateBytes + sharedBytes
}

/**
 * Splits /proc/<pid>/stat into the fields after the program name; see proc(5). The name is in
 * parentheses, and may itself contain parentheses and spaces.
 */
export function statFields(stat: string): readonly string[] {
  return stat.slice(stat.lastIndexOf(')') + ') '.length).split(' ')
}

/** Indexes of `utime`, `stime`, `cutime` and `cstime` in the result of `statFields`. */
const CPU_TIME_FIELDS = [11, 12, 13, 14]

/** Index of `starttime` in the result of `statFields`. */
const START_TIME_FIELD = 19

/** Parses /proc/<pid>/stat. Returns no entry for a zombie. */
function parseStat(stat: string): readonly ProcessEntry[] {
  const fields = statFields(stat)
  const [state, parent, group] = fields
  if (state === 'Z') return []
  const ticks = CPU_TIME_FIELDS.reduce((sum, index) => sum + Number(fields[index] ?? 0), 0)
  return [
    {
      pid: Number.parseInt(stat, 10),
      parent: Number(parent),
      group: Number(group),
      start: `${BOOT_ID}/${fields[START_TIME_FIELD]}`,
      cpuMs: ticks * TICK_MS,
    },
  ]
}

async function listWithPs(): Promise<readonly ProcessEntry[]> {
  // One -o per column, since ps treats everything after an equals sign as the heading.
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

/** Converts a ps time such as `1-02:03:04`, `02:03:04` or `3:04.56` to milliseconds. */
function parseTime(time: string): number {
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = time.split(/[-:]/).map(Number).reverse()
  return Math.round((((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1_000)
}

/** Parses a line such as `RssAnon: 120 kB` of /proc/<pid>/status. Returns 0 if it is missing. */
function statusBytes(status: string, field: string): number {
  const label = `${field}:`
  const start = status.indexOf(label)
  if (start === -1) return 0
  const kilobytes = Number.parseInt(status.slice(start + label.length), 10)
  return kilobytes * 1_024
}

/**
 * Reads a file under /proc, or returns undefined if the process has exited. Reuses one buffer,
 * since `readFile` allocates 64 KB for each file of unknown size.
 */
function readProc(path: string): string | undefined {
  let file: number | undefined
  try {
    file = openSync(`/proc/${path}`, 'r')
    return readBuffer.toString('latin1', 0, readSync(file, readBuffer))
  } catch {
    return undefined
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

/** Buffer for `readProc`. The files read here have at most 2 KB. */
const readBuffer = Buffer.alloc(4_096)

const HAS_PROC = process.platform === 'linux'

/** Limit on the output of ps, enough for a few hundred thousand processes. */
const TABLE_BYTES_MAX = 32 * 1_024 * 1_024

/** Id of the current boot. Process start times are relative to the boot. */
const BOOT_ID = HAS_PROC ? readProc('sys/kernel/random/boot_id')?.trim() : undefined

/** Length of a clock tick in /proc. USER_HZ is 100, whatever the kernel's timer frequency. */
const TICK_MS = 10
