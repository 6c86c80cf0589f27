/** Reads the process attributes that a systemd unit can set and children inherit. See proc(5). */
import { readFileSync } from 'node:fs'

const STATUS_FIELD =
  /^(Uid|Gid|Groups|Cap(Inh|Prm|Bnd|Amb)|NoNewPrivs|Seccomp(_filters)?|Cpus_allowed_list):/

/** Index of `nice` in /proc/<pid>/stat, counted from the field after the program name. */
const NICE_FIELD = 16

/**
 * Describes the user, capabilities, limits, priority and mounts of a process. If two descriptions
 * are equal, children inherit the same attributes. Returns undefined if the process cannot be
 * inspected.
 */
export function inheritanceOf(pid: number): string | undefined {
  const read = (name: string) => readFileSync(`/proc/${pid}/${name}`, 'utf8')
  try {
    const stat = read('stat')
    return JSON.stringify({
      status: read('status')
        .split('\n')
        .filter((line) => STATUS_FIELD.test(line)),
      limits: read('limits'),
      nice: stat.slice(stat.lastIndexOf(')') + 2).split(' ')[NICE_FIELD],
      oomScore: read('oom_score_adj'),
      mounts: mountsIn(read('mountinfo')),
    })
  } catch {
    return undefined
  }
}

/** Lists mount points with their options. Skips systemd's mounts in /run, which vary per start. */
function mountsIn(mountInfo: string): string[] {
  const mounts = mountInfo
    .split('\n')
    .map((line) => line.split(' ').slice(4, 6).join(' '))
    .filter((mount) => !mount.startsWith('/run/'))
  return [...new Set(mounts)].sort()
}
