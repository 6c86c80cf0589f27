/** What a process passes on to its children, as far as a systemd unit can set it: proc(5). */
import { readFileSync } from 'node:fs'

const STATUS_FIELD =
  /^(Uid|Gid|Groups|Cap(Inh|Prm|Bnd|Amb)|NoNewPrivs|Seccomp(_filters)?|Cpus_allowed_list):/

/** The field `nice` of /proc/<pid>/stat, counted from the one after the program's name. */
const NICE_FIELD = 16

/**
 * Describes the user, capabilities, limits, priority and mounts of a process. Two processes with
 * equal descriptions start their children alike. Undefined if the process cannot be inspected.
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

/** Lists the mount points with their options. systemd's own, in /run, vary between starts. */
function mountsIn(mountInfo: string): string[] {
  const mounts = mountInfo
    .split('\n')
    .map((line) => line.split(' ').slice(4, 6).join(' '))
    .filter((mount) => !mount.startsWith('/run/'))
  return [...new Set(mounts)].sort()
}
