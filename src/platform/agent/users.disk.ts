import { lstat, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeDurably } from '../../base/durable-file.disk.ts'
import { parseJsonObject } from '../../base/json.ts'
import { Mutex } from '../../base/mutex.ts'
import { dataPath, ignoreMissing } from '../data/directories.disk.ts'
import { parseInstanceId } from '../data/directories.ts'
import { instanceOfWorkingDirectory } from '../launch/working-directory.disk.ts'
import { serviceOwner } from './instance-token.ts'

export type User = { readonly uid: number; readonly gid: number }

/**
 * The system users of slices, one for each slice of a blueprint, so that none can read the files of
 * another. They have only numbers and cannot log in. A number is never reused, since files may be
 * left that belong to it.
 */
export class SliceUsers {
  readonly #root: string
  readonly #file: string
  readonly #turn = new Mutex()
  #numbers: ReadonlyMap<string, number> | undefined

  /** `root` is the node's data directory. */
  constructor(root: string) {
    this.#root = root
    this.#file = join(root, 'instances', 'users.json')
  }

  /** Returns the user of `<blueprint>.<slice>`. A new number is on the disk before it is used. */
  of(owner: string): Promise<User> {
    return this.#turn.run(async () => {
      this.#numbers ??= await this.#load()
      const known = this.#numbers.get(owner)
      if (known !== undefined) return { uid: known, gid: known }
      const next = Math.max(UID_MIN - 1, ...this.#numbers.values()) + 1
      if (next > UID_MAX)
        throw new Error(
          `this node has no user IDs left: all ${next - UID_MIN} are assigned to slices`,
        )
      this.#numbers = await this.#save(new Map(this.#numbers).set(owner, next))
      return { uid: next, gid: next }
    })
  }

  /**
   * Reads the file, and restores what is missing in it from the owners of directories. Each slice
   * then gets the user to whom its files belong.
   */
  async #load(): Promise<ReadonlyMap<string, number>> {
    const numbers = await readNumbers(this.#file)
    const savedCount = numbers.size
    for (const { path, instance } of await ownedDirectories(this.#root)) {
      const { uid = 0 } = (await lstat(path).catch(ignoreMissing)) ?? {}
      if (!isSliceUser(uid) || [...numbers.values()].includes(uid)) continue
      const owner = instance === undefined ? undefined : ownerOf(instance)
      // A number without a slice is only reserved.
      numbers.set(owner === undefined || numbers.has(owner) ? `#${uid}` : owner, uid)
    }
    return numbers.size === savedCount ? numbers : this.#save(numbers)
  }

  async #save(numbers: ReadonlyMap<string, number>): Promise<ReadonlyMap<string, number>> {
    await writeDurably(this.#file, JSON.stringify(Object.fromEntries(numbers)))
    return numbers
  }
}

/** Whether a process with this user id is an instance. */
export function isSliceUser(uid: number): boolean {
  return uid >= UID_MIN && uid <= UID_MAX
}

/** What nobody else uses, and a container has too: https://systemd.io/UIDS-GIDS/. */
const UID_MIN = 60_578
const UID_MAX = 61_183

/** Returns no numbers for a file that is missing, empty or torn. */
async function readNumbers(file: string): Promise<Map<string, number>> {
  const text = (await readFile(file, 'utf8').catch(ignoreMissing)) ?? ''
  return new Map(Object.entries(parseJsonObject(text) ?? {}) as [string, number][])
}

type OwnedDirectory = { readonly path: string; readonly instance: string | undefined }

/** Lists where slices own files: data directories, then working directories, then shared ones. */
async function ownedDirectories(root: string): Promise<OwnedDirectory[]> {
  const ids = await namesIn(join(root, 'instances'))
  const found: OwnedDirectory[] = ids.map((id) => ({ path: dataPath(root, id), instance: id }))
  const shared: OwnedDirectory[] = []
  for (const jar of await namesIn(join(root, 'jars'))) {
    for (const name of await namesIn(join(root, 'jars', jar))) {
      const instance = instanceOfWorkingDirectory(name)
      const list = instance === undefined ? shared : found
      list.push({ path: join(root, 'jars', jar, name), instance })
    }
  }
  return [...found, ...shared]
}

/** Returns the name under which an instance's user is kept. A service's id begins with its name. */
function ownerOf(instance: string): string {
  const application = parseInstanceId(instance)
  if (application !== undefined) return `${application.blueprint}.${application.slice}`
  const [service = ''] = instance.split('.')
  return `${serviceOwner(service)}.${service}`
}

async function namesIn(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreMissing)) ?? []
}
