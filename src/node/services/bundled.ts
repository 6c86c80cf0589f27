import { createReadStream } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { coerce, compare, parse } from 'semver'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import { readServiceJar } from '../../slice/jar.disk.ts'

/** The services whose jars lie in `directory`, by what their manifests say. */
export async function bundledServices(directory: string): Promise<readonly Bundled[]> {
  const files = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith('.jar'))
  const found = files.sort().map(async (file): Promise<Bundled[]> => {
    const path = join(directory, file)
    const jar = await readServiceJar(path)
    if (!jar.ok || jar.value.manifest === undefined) return []
    const { manifest, descriptor } = jar.value
    const { artifactId: name, version } = manifest
    return [{ name, version, descriptor, read: () => createReadStream(path) }]
  })
  return (await Promise.all(found)).flat()
}

/** Two builds of one version are equal. Users may write `1.2`. */
export function compareVersions(a: string, b: string): number {
  const [first, second] = [a, b].map((text) => parse(text) ?? coerce(text) ?? '0.0.0')
  return compare(first ?? '', second ?? '')
}
