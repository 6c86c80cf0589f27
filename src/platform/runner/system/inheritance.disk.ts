/** Reads the process attributes that a systemd unit can set and children inherit. See proc(5). */
import { readFileSync } from 'node:fs'
import { statFields } from './process-table.process.ts'

const STATUS_FIELD =
  /^(Uid|Gid|Groups|Cap(Inh|Prm|Bnd|Amb)|NoNewPrivs|Seccomp(_filters)?|Cpus_allowed_list):/

/** Index of `nice` in /proc/<pid>/stat, counted from the field after the program name. */
const NICE_FIELD = 16

/**
 * Describes the user, capabilities, limits, priority and mounts of a process. If two descriptions
 * are equal, children inherit the same attributes. Returns undefined if the process cannot be
 * inspected.
 */
export function readInheritedAttributes(pid: number): string | undefined {
  const read = (name: string) => readFileSync(`/proc/${pid}/${name}`, 'utf8')
  try {
    const stat = read('stat')
    return JSON.stringify({
      status: read('status')
        .split('\n')
        .filter((line) => STATUS_FIELD.test(line)),
      limits: read('limits'),
      nice: statFields(stat)[NICE_FIELD],
      oomScore: read('oom_score_adj'),
      mounts: parseMounts(read('mountinfo')),
    })
  } catch {
    return undefined
  }
}

/** Lists mount points with their options. Skips systemd's mounts in /run, which vary per start. */
function parseMounts(mountInfo: string): string[] {
  const mounts = mountInfo
    .trim()
    .split('\n')
    .map((line) => {
      const [_id, _parent, _device, _root, mountPoint, options] = line.split(' ')
      return `${mountPoint} ${options}`
    })
    .filter((mount) => !mount.startsWith('/run/'))
  return [...new Set(mounts)].sort()
}
