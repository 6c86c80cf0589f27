/**
 * `build-packages.ts DIRECTORY FORMAT NEXT_VERSION`: builds this checkout's package, and a package
 * of the next version, unless they exist. Deletes the packages of other states of the source.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { buildLinuxPackage, type PackageFormat } from '../../../scripts/linux-package.ts'
import { withOfflinePrograms } from '../../../scripts/offline-program.ts'
import { packModules, RETAINED_MODULES } from '../../../src/base/retained-modules.disk.ts'

/** The end of a module's file name, which changes with its content. */
const CONTENT_HASH = /-([A-Z0-9]{8})\.js\b/g

const [state, format, nextVersion] = process.argv.slice(2) as [string, PackageFormat, string]

if (!existsSync(join(state, format))) {
  if (!existsSync(state)) rmSync(dirname(state), { recursive: true })
  const directory = join(state, `${format}.part`)
  mkdirSync(directory, { recursive: true })
  await withOfflinePrograms([`linux-${process.arch}`], (home, platform) => {
    buildLinuxPackage({ home, platform, format, directory, isQuick: true })
    turnIntoNextVersion(home)
    buildLinuxPackage({ home, platform, format, directory, isQuick: true })
  })
  renameSync(directory, join(state, format))
}

/** Renames the modules as a new release would, so that an upgrade deletes the old files. */
function turnIntoNextVersion(home: string): void {
  const manifest = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8'))
  writeFileSync(join(home, 'package.json'), JSON.stringify({ ...manifest, version: nextVersion }))
  const renamed = (text: string) => text.replace(CONTENT_HASH, '-$1N.js')
  for (const folder of [join(home, 'dist/cli'), join(home, 'dist/launch')]) {
    const sources: Record<string, string> = {}
    for (const name of readdirSync(folder).filter((it) => it.endsWith('.js'))) {
      const source = renamed(readFileSync(join(folder, name), 'utf8'))
      sources[renamed(name)] = source
      rmSync(join(folder, name))
      writeFileSync(join(folder, renamed(name)), source)
    }
    writeFileSync(join(folder, RETAINED_MODULES), packModules(sources))
  }
}
