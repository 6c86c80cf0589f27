/**
 * `build-packages.ts DIRECTORY FORMAT NEXT_VERSION`: builds this checkout's package, and a package
 * of the next version, unless they exist. For `deb`, also rebuilds the previous release's.
 * Deletes the packages of other states of the source.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { buildLinuxPackage, type PackageFormat } from '../../../scripts/linux-package.ts'
import { withOfflinePrograms } from '../../../scripts/offline-program.ts'
import { packModules, RETAINED_MODULES } from '../../../src/base/retained-modules.disk.ts'
import { builtProgram, PREVIOUS_RELEASE, releasedFile } from '../../support/fixture/released.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'

/** The end of a module's file name, which changes with its content. */
const CONTENT_HASH = /-([A-Z0-9]{8})\.js\b/g

const TREE = { recursive: true, verbatimSymlinks: true }

const [state, format, nextVersion] = process.argv.slice(2) as [string, PackageFormat, string]
const platform = `linux-${process.arch}`

if (!existsSync(join(state, format))) {
  if (!existsSync(state)) rmSync(dirname(state), { recursive: true })
  const directory = join(state, `${format}.part`)
  const home = join(directory, 'home')
  rmSync(directory, { recursive: true, force: true })
  cpSync(await assembledProgram(), home, TREE)
  buildLinuxPackage({ home, platform, format, directory, isQuick: true })
  turnIntoNextVersion(home)
  await replaceRepository(join(home, 'lib/infra'))
  buildLinuxPackage({ home, platform, format, directory, isQuick: true })
  if (format === 'deb') buildReleased(PREVIOUS_RELEASE, home, join(directory, 'released'))
  rmSync(home, { recursive: true })
  renameSync(directory, join(state, format))
}

/** Resolves with the directory of the program and its Node, which both formats pack. */
async function assembledProgram(): Promise<string> {
  const program = join(state, 'program')
  if (!existsSync(program)) {
    await withOfflinePrograms([platform], (home) => cpSync(home, `${program}.part`, TREE))
    renameSync(`${program}.part`, program)
  }
  return program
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

async function replaceRepository(infra: string): Promise<void> {
  const old = readdirSync(infra).find((name) => name.startsWith('artifact-repo-'))!
  await writeServiceJar(infra, 'artifact-repo', nextVersion)
  rmSync(join(infra, old))
}

/** Packs the released program, units and installation script, with this checkout's Node. */
function buildReleased(version: string, home: string, directory: string): void {
  for (const folder of ['deploy', 'dist', 'lib']) rmSync(join(home, folder), { recursive: true })
  cpSync(builtProgram(version), home, {
    recursive: true,
    filter: (path) => basename(path) !== 'node_modules',
  })
  mkdirSync(directory, { recursive: true })
  const installScript = releasedFile(version, 'install.sh')
  buildLinuxPackage({ home, platform, format, directory, isQuick: true, installScript })
}
