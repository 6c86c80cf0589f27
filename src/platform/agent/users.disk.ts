import { existsSync } from 'node:fs'
import { lstat, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeDurably } from '../../base/durable-file.disk.ts'
import { parseJsonObject } from '../../base/json.ts'
import { Mutex } from '../../base/mutex.ts'
import { dataPath, ignoreMissing } from '../data/directories.disk.ts'
import { parseInstanceId } from '../data/directories.ts'
import { hasAccount } from '../isolation/accounts.process.ts'
import { isSliceUser, UID_MAX, UID_MIN, type User } from '../isolation/index.ts'
import { instanceOfWorkingDirectory } from '../launch/working-directory.disk.ts'
import { serviceOwner } from './instance-token.ts'

/**
 * Allocates an OS user to each slice of a blueprint, so that slices cannot read each other's files.
 * The users are only numeric ids and cannot log in. An id is never reused, since it may still own
 * files. A slice gets a new id if an account of the machine has taken its own.
 */
export class SliceUsers {
  readonly #root: string
  readonly #file: string
  readonly #mutex = new Mutex()
  readonly #isTaken: (id: number) => Promise<boolean>
  #uids: ReadonlyMap<string, number> | undefined

  /** `root` is the node's data directory. */
  constructor(root: string, isTaken = hasAccount) {
    this.#isTaken = isTaken
    this.#root = root
    this.#file = join(root, 'instances', 'users.json')
  }

  /** Whether any slice has ever been given a user on this node. */
  get wereAllocated(): boolean {
    return existsSync(this.#file)
  }

  /**
   * Returns the user of `<blueprint>.<slice>`. A new id is written to disk before it is returned.
   */
  getOrCreate(owner: string): Promise<User> {
    return this.#mutex.run(async () => {
      this.#uids ??= await this.#load()
      const existing = this.#uids.get(owner)
      if (existing !== undefined && !(await this.#isTaken(existing))) {
        return { uid: existing, gid: existing }
      }
      let uid = Math.max(UID_MIN - 1, ...this.#uids.values()) + 1
      while (uid <= UID_MAX && (await this.#isTaken(uid))) uid++
      if (uid > UID_MAX) {
        throw new Error(`this node has no user IDs left: all up to ${UID_MAX} are assigned`)
      }
      const uids = new Map(this.#uids).set(owner, uid)
      if (existing !== undefined) uids.set(`#${existing}`, existing)
      this.#uids = await this.#save(uids)
      return { uid, gid: uid }
    })
  }

  /**
   * Reads the id file, and recovers missing entries from directory ownership, so that each slice
   * keeps the user that owns its files.
   */
  async #load(): Promise<ReadonlyMap<string, number>> {
    const uids = await readUids(this.#file)
    const savedCount = uids.size
    for (const { path, instance } of await listOwnedDirectories(this.#root)) {
      const stats = await lstat(path).catch(ignoreMissing)
      if (stats === undefined) continue
      const { uid } = stats
      if (!isSliceUser(uid) || [...uids.values()].includes(uid)) continue
      const owner = instance === undefined ? undefined : ownerOf(instance)
      // An id that cannot be matched to a slice is reserved under a placeholder name.
      const key = owner === undefined || uids.has(owner) ? `#${uid}` : owner
      uids.set(key, uid)
    }
    return uids.size === savedCount ? uids : this.#save(uids)
  }

  async #save(uids: ReadonlyMap<string, number>): Promise<ReadonlyMap<string, number>> {
    await writeDurably(this.#file, JSON.stringify(Object.fromEntries(uids)))
    return uids
  }
}

/** Reads the user ids by owner. A missing, empty or partly written file yields an empty map. */
async function readUids(file: string): Promise<Map<string, number>> {
  const text = (await readFile(file, 'utf8').catch(ignoreMissing)) ?? ''
  return new Map(Object.entries(parseJsonObject(text) ?? {}) as [string, number][])
}

type OwnedDirectory = { readonly path: string; readonly instance: string | undefined }

/**
 * Lists the directories that slices may own: first data directories, then working directories, then
 * shared directories.
 */
async function listOwnedDirectories(root: string): Promise<OwnedDirectory[]> {
  const ids = await listNames(join(root, 'instances'))
  const ofInstances: OwnedDirectory[] = ids.map((id) => ({
    path: dataPath(root, id),
    instance: id,
  }))
  const shared: OwnedDirectory[] = []
  for (const jar of await listNames(join(root, 'jars'))) {
    for (const name of await listNames(join(root, 'jars', jar))) {
      const instance = instanceOfWorkingDirectory(name)
      const list = instance === undefined ? shared : ofInstances
      list.push({ path: join(root, 'jars', jar, name), instance })
    }
  }
  return [...ofInstances, ...shared]
}

/**
 * Returns the key under which an instance's user is stored. The id of a service instance begins
 * with the service name.
 */
function ownerOf(instance: string): string {
  const application = parseInstanceId(instance)
  if (application !== undefined) return `${application.blueprint}.${application.slice}`
  const [service = ''] = instance.split('.')
  return `${serviceOwner(service)}.${service}`
}

async function listNames(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreMissing)) ?? []
}
