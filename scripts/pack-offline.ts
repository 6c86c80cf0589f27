/**
 * Packs the program with Node and all dependencies, for machines without npm or network access.
 * Writes `aether-<version>-<platform>.tar.gz` to the working directory. Arguments select platforms;
 * the default is every platform that has a pinned Node.
 */
import { execFileSync } from 'node:child_process'
import { basename, dirname } from 'node:path'
import { selectPlatforms, withOfflinePrograms } from './offline-program.ts'
import { PINNED_NODES } from './pinned-node.ts'

try {
  const platforms = selectPlatforms(process.argv.slice(2), Object.keys(PINNED_NODES))
  await withOfflinePrograms(platforms, writeArchive)
} catch (error) {
  process.stderr.write(`pack:offline: ${(error as Error).message}\n`)
  process.exitCode = 1
}

function writeArchive(home: string, platform: string): void {
  const archive = `${basename(home)}-${platform}.tar.gz`
  const owner = process.platform === 'linux' ? ['--owner=0', '--group=0'] : ['--uid=0', '--gid=0']
  execFileSync('tar', ['-czf', archive, ...owner, '-C', dirname(home), basename(home)])
  process.stdout.write(`${archive}\n`)
}
