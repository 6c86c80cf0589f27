import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { coerce, compare, parse } from 'semver'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import { readServiceJar } from '../../slice/jar.disk.ts'
import type { OutdatedService } from '../api/admin/outdated-service.ts'

/**
 * Parsed jars by path, with the file version that was read. Reading a jar takes dozens of I/O
 * requests.
 */
const jarCache = new Map<string, ParsedJar>()

type ParsedJar = { readonly state: string; readonly services: readonly Bundled[] }

/** Lists the services whose jars are in `directory`, as described by their manifests. */
export async function bundledServices(directory: string): Promise<readonly Bundled[]> {
  const files = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith('.jar'))
  const found = files.sort().map(async (file) => {
    const path = join(directory, file)
    const { ino, size, ctimeMs } = (await stat(path).catch(() => undefined)) ?? {}
    const state = [ino, size, ctimeMs].join()
    const cached = jarCache.get(path)
    if (cached?.state === state) return cached.services
    const services = await servicesIn(path)
    if (services.length > 0) jarCache.set(path, { state, services })
    return services
  })
  return (await Promise.all(found)).flat()
}

/** Returns the service in a jar, or an empty list if the jar is unreadable or not a slice. */
async function servicesIn(path: string): Promise<readonly Bundled[]> {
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

/** Compares versions, ignoring build metadata. Accepts short forms such as `1.2`. */
export function compareVersions(a: string, b: string): number {
  const versionOf = (text: string) => parse(text) ?? coerce(text) ?? '0.0.0'
  return compare(versionOf(a), versionOf(b))
}
