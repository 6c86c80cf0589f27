import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export type User = { readonly uid: number; readonly gid: number }

/**
 * The system users of slices, one for each slice of a blueprint, so that none can read the files of
 * another. They have only numbers and cannot log in. A number is never reused, since files may be
 * left that belong to it.
 */
export class SliceUsers {
  readonly #file: string
  readonly #numbers: Map<string, number>

  constructor(directory: string) {
    this.#file = join(directory, 'users.json')
    this.#numbers = new Map(Object.entries(read(this.#file)))
  }

  /** The user of `<blueprint>.<slice>`. */
  of(owner: string): User {
    const known = this.#numbers.get(owner)
    if (known !== undefined) return { uid: known, gid: known }
    const next = Math.max(UID_MIN - 1, ...this.#numbers.values()) + 1
    if (next > UID_MAX)
      throw new Error(
        `this node has no user IDs left: all ${next - UID_MIN} are assigned to slices`,
      )
    this.#numbers.set(owner, next)
    mkdirSync(dirname(this.#file), { recursive: true })
    writeFileSync(`${this.#file}.part`, JSON.stringify(Object.fromEntries(this.#numbers)))
    renameSync(`${this.#file}.part`, this.#file)
    return { uid: next, gid: next }
  }
}

/** Whether a process with this user id is an instance. */
export function isSliceUser(uid: number): boolean {
  return uid >= UID_MIN && uid <= UID_MAX
}

/** What nobody else uses, and a container has too: https://systemd.io/UIDS-GIDS/. */
const UID_MIN = 60_578
const UID_MAX = 61_183

function read(file: string): Record<string, number> {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return {}
    throw cause
  }
}
