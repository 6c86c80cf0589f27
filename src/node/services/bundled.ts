import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { compareVersions } from '../../base/service-version.ts'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import { readServiceJar } from '../../slice/jar.disk.ts'
import type { OutdatedService } from '../api/admin/outdated-service.ts'

/** Cache of parsed jars by path, because reading a jar takes dozens of I/O requests. */
const jarCache = new Map<string, ParsedJar>()

type ParsedJar = {
  /** The file's inode, size and change time, which reveal that the jar was replaced. */
  readonly fingerprint: string
  readonly services: readonly Bundled[]
}

/** Lists the services whose jars are in `directory`, as described by their manifests. */
export async function bundledServices(directory: string): Promise<readonly Bundled[]> {
  const files = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith('.jar'))
  const reads = files.sort().map((file) => readServicesCached(join(directory, file)))
  return (await Promise.all(reads)).flat()
}

async function readServicesCached(path: string): Promise<readonly Bundled[]> {
  const stats = await stat(path).catch(() => undefined)
  const fingerprint = [stats?.ino, stats?.size, stats?.ctimeMs].join()
  const cached = jarCache.get(path)
  if (cached?.fingerprint === fingerprint) return cached.services
  const services = await readServices(path)
  if (services.length > 0) jarCache.set(path, { fingerprint, services })
  return services
}

/** Returns the service in a jar, or an empty list if the jar is unreadable or not a slice. */
async function readServices(path: string): Promise<readonly Bundled[]> {
  const jar = await readServiceJar(path)
  if (!jar.ok || jar.value.manifest === undefined) return []
  const { manifest, descriptor } = jar.value
  const { artifactId: name, version } = manifest
  return [{ name, version, descriptor, read: () => createReadStream(path) }]
}

/** Describes the available upgrade if `all` has a newer version than the running version. */
export function outdatedService(
  all: readonly Bundled[],
  { name, running, isInside }: { name: string; running: string | undefined; isInside: boolean },
): OutdatedService | undefined {
  const bundled = all.find((service) => service.name === name)?.version
  if (running === undefined || bundled === undefined || running === bundled) return undefined
  return compareVersions(running, bundled) < 0 ? { name, running, bundled, isInside } : undefined
}
