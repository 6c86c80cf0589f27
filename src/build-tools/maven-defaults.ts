/** Reads the plugin versions that a Maven uses unless a POM names others. */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { POM_BYTES_MAX } from '../base/pom-limit.ts'
import type { DefaultVersions } from '../maven/index.ts'
import { openZip, readEntryStart } from '../slice/zip.disk.ts'

/** The super POM, and the lifecycles: XML up to Maven 3.9, properties in 3.10, constants in 4. */
const ENTRIES =
  /plexus\/components\.xml$|plugin-versions\.properties$|Lifecycle[\w$]*\.class$|pom-4\.0\.0\.xml$/

const VERSION = /(maven-[a-z]+-plugin)(?:[:=]|<\/artifactId>\s*<version>)(\d[\w.-]*)(?=[:<]|$)/gm

export function defaultsOfInstallation(home: string): Promise<DefaultVersions> {
  const jars = globSync('lib/maven-{core,model-builder}-*.jar', { cwd: home })
  return defaultsInJars(jars.map((jar) => join(home, jar)))
}

/** Reads the versions in Maven's own jars. An unreadable jar has none. */
export async function defaultsInJars(paths: readonly string[]): Promise<DefaultVersions> {
  const texts = await Promise.all(paths.map((path) => readEntries(path).catch(() => '')))
  const matches = [...texts.join('\n').matchAll(VERSION)]
  return new Map(matches.map(([, artifactId = '', version = '']) => [artifactId, version]))
}

async function readEntries(path: string): Promise<string> {
  const zip = await openZip(path)
  try {
    let text = ''
    for await (const entry of zip.eachEntry()) {
      if (!ENTRIES.test(entry.fileName)) continue
      text += `${(await readEntryStart(zip, entry, POM_BYTES_MAX)).toString('latin1')}\n`
    }
    return text
  } finally {
    zip.close()
  }
}
