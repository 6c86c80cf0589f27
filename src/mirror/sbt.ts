/** Records the downloads of sbt, which uses Coursier to fetch itself, plugins and libraries. */
import { glob } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { sbtLogin, sbtRepositoryLine } from '../base/build-settings/sbt.ts'
import type { BuildAccess } from '../base/build-settings/snippet.ts'
import type { Variables } from '../build-tools/installations.ts'
import { writeSecret } from '../build-tools/run-build.ts'
import { type Recorder, recordFile } from './wrappers.ts'

type Source = Pick<BuildAccess, 'id' | 'baseUrl' | 'realm'> & {
  readonly repository: string
  readonly token: string
}

/**
 * Returns environment variables that give sbt empty caches and make it use only this repository,
 * regardless of the build's own resolvers.
 */
export async function prepareSbtEnvironment(
  env: Variables,
  source: Source,
  directory: string,
): Promise<Variables> {
  const sbtPath = (name: string) => join(directory, 'sbt', name)
  const login = Object.entries(sbtLogin(source, source.token)).map((entry) => entry.join('='))
  await writeSecret(sbtPath('credentials'), `${login.join('\n')}\n`)
  const line = sbtRepositoryLine(source, source.repository)
  await writeSecret(sbtPath('repositories'), `[repositories]\nlocal\n${line}\n`)
  const properties = Object.entries({
    'sbt.override.build.repos': 'true',
    'sbt.repository.config': sbtPath('repositories'),
    'sbt.boot.credentials': sbtPath('credentials'),
    'sbt.boot.directory': sbtPath('boot'),
    'sbt.ivy.home': sbtPath('ivy'),
    'sbt.global.zinc': sbtPath('zinc'),
    'sbt.global.localcache': sbtPath('tasks'),
    'sbt.coursier.home': sbtPath('coursier'),
  }).map(([name, value]) => `-D${name}=${value}`)
  const userOptions = env['SBT_OPTS']
  const options = userOptions === undefined ? properties : [userOptions, ...properties]
  return {
    SBT_OPTS: options.join(' '),
    SBT_CREDENTIALS: sbtPath('credentials'),
    COURSIER_CACHE: coursierCachePath(directory),
  }
}

function coursierCachePath(directory: string): string {
  return join(directory, 'sbt', 'coursier', 'cache')
}

/**
 * Requests every file in Coursier's cache again, including the files marked as missing, so that the
 * server records them. Coursier sends its token only after a challenge, so a server that allows
 * anonymous reads has recorded nothing.
 */
export async function recordSbtCache(directory: string, recorder: Recorder): Promise<void> {
  const { server, repository } = recorder
  const root = `/repository/${repository}/`
  const cwd = coursierCachePath(directory)
  for await (const file of glob(['**/*.*', '**/.*.error'], { cwd, withFileTypes: true })) {
    const folder = `${file.parentPath.slice(cwd.length).replaceAll(sep, '/')}/`
    if (!file.isFile() || !folder.includes(root)) continue
    // Coursier marks a missing file as `.<name>.error`, and has its own files such as `…__sha1`.
    const name = file.name.replace(/^\.(.*)\.error$/, '$1')
    if (/^\..*__|__(?:sha\d*|md5)$/.test(name)) continue
    const path = folder.slice(folder.indexOf(root) + root.length) + name
    // Coursier percent-encodes some characters in its file names, such as the plus sign.
    await recordFile(server, repository, decodeURIComponent(path))
  }
}
