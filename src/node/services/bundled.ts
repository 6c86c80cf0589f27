import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { coerce, compare, parse } from 'semver'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import { readServiceJar } from '../../slice/jar.disk.ts'
import type { OutdatedService } from '../api/admin/outdated-service.ts'

/** By path, with the state of the file that was read. Reading a jar takes dozens of requests. */
const known = new Map<string, { readonly state: string; readonly services: readonly Bundled[] }>()

/** The services whose jars lie in `directory` now, by what their manifests say. */
export async function bundledServices(directory: string): Promise<readonly Bundled[]> {
  const files = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith('.jar'))
  const found = files.sort().map(async (file) => {
    const path = join(directory, file)
    const { ino, size, ctimeMs } = (await stat(path).catch(() => undefined)) ?? {}
    const state = [ino, size, ctimeMs].join()
    const before = known.get(path)
    if (before?.state === state) return before.services
    const services = await servicesIn(path)
    if (services.length > 0) known.set(path, { state, services })
    return services
  })
  return (await Promise.all(found)).flat()
}

/** None when the jar is no slice, or cannot be read. */
async function servicesIn(path: string): Promise<readonly Bundled[]> {
  const jar = await readServiceJar(path)
  if (!jar.ok || jar.value.manifest === undefined) return []
  const { manifest, descriptor } = jar.value
  const { artifactId: name, version } = manifest
  return [{ name, version, descriptor, read: () => createReadStream(path) }]
}

/** Undefined unless a newer version than the running one is among `all`. */
export function outdatedService(
  all: readonly Bundled[],
  { name, running, isInside }: { name: string; running: string | undefined; isInside: boolean },
): OutdatedService | undefined {
  const bundled = all.find((service) => service.name === name)?.version
  if (running === undefined || bundled === undefined || running === bundled) return undefined
  return compareVersions(running, bundled) < 0 ? { name, running, bundled, isInside } : undefined
}

/** Two builds of one version are equal. Users may write `1.2`. */
export function compareVersions(a: string, b: string): number {
  const [first, second] = [a, b].map((text) => parse(text) ?? coerce(text) ?? '0.0.0')
  return compare(first ?? '', second ?? '')
}
