/**
 * Builds the .deb or .rpm package for this machine, in the working directory. Arguments select
 * other formats and platforms, as in `deb rpm linux-arm64`.
 */
import { spawnSync } from 'node:child_process'
import { JAVA_LIBRARY } from '../src/base/java-library.ts'
import { findJdk } from './build-java.ts'
import {
  buildLinuxPackage,
  LINUX_PLATFORMS,
  PACKAGE_FORMATS,
  type PackageFormat,
} from './linux-package.ts'
import { withOfflinePrograms } from './offline-program.ts'

/** The package that has each tool, by package manager. */
const TOOL_PACKAGES = {
  apt: { jdk: 'openjdk-25-jdk-headless  # not in Debian 12', deb: 'dpkg', rpm: 'rpm' },
  dnf: { jdk: 'java-25-devel', deb: 'dpkg', rpm: 'rpm-build' },
  brew: { jdk: 'openjdk', deb: 'dpkg', rpm: 'rpm' },
}

type PackageManager = keyof typeof TOOL_PACKAGES

const PACKAGERS = { deb: 'dpkg-deb', rpm: 'rpmbuild' }

const WITH_DOCKER = 'docker build --file deploy/package/Dockerfile --output . .'

try {
  const args = process.argv.slice(2)
  const choices = [...PACKAGE_FORMATS, ...LINUX_PLATFORMS]
  const unknown = args.find((arg) => !choices.includes(arg))
  if (unknown !== undefined) {
    throw new Error(`unknown argument ${unknown}; choose from ${choices.join(', ')}`)
  }
  const manager = findPackageManager()
  const formats = select(args, PACKAGE_FORMATS, manager === 'dnf' ? 'rpm' : 'deb')
  const platforms = select(args, LINUX_PLATFORMS, `linux-${process.arch}`)
  await checkTools(formats, manager)
  process.stderr.write('Building, which takes about a minute.\n')
  await withOfflinePrograms(platforms, (home, platform) => {
    for (const format of formats) {
      const name = buildLinuxPackage({ home, platform, format, directory: process.cwd() })
      process.stdout.write(`${name}\n`)
    }
  })
} catch (error) {
  process.stderr.write(`pack:linux: ${(error as Error).message}\n`)
  process.exitCode = 1
}

function select<T extends string>(args: string[], choices: readonly T[], fallback: T): T[] {
  const named = choices.filter((choice) => args.includes(choice))
  return named.length > 0 ? named : [fallback]
}

function findPackageManager(): PackageManager {
  if (process.platform === 'darwin') return 'brew'
  return !isInstalled('apt-get') && isInstalled('rpm') ? 'dnf' : 'apt'
}

/** Throws an error that lists every missing tool, with the command that installs it. */
async function checkTools(formats: PackageFormat[], manager: PackageManager): Promise<void> {
  const install = manager === 'brew' ? 'brew install' : `sudo ${manager} install`
  const packages = TOOL_PACKAGES[manager]
  const missing = formats
    .filter((format) => !isInstalled(PACKAGERS[format]))
    .map((format) => `  ${PACKAGERS[format]}: ${install} ${packages[format]}`)
  if ((await findJdk()) === undefined) {
    missing.push(`  a JDK ${JAVA_LIBRARY.javaLeast} or newer: ${install} ${packages.jdk}`)
  }
  if (missing.length === 0) return
  const lines = ['these tools are missing:', ...missing, `Or build with Docker: ${WITH_DOCKER}`]
  throw new Error(lines.join('\n'))
}

function isInstalled(program: string): boolean {
  return spawnSync(program, ['--version']).error === undefined
}
