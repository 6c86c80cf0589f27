/**
 * Builds the .deb and the .rpm in the working directory, for x64 and ARM or for the platforms that
 * are named, such as `linux-x64`. Needs nfpm.
 */
import { buildLinuxPackage, LINUX_PLATFORMS, PACKAGE_FORMATS } from './linux-package.ts'
import { selectPlatforms, withOfflinePrograms } from './offline-program.ts'

try {
  const platforms = selectPlatforms(process.argv.slice(2), LINUX_PLATFORMS)
  await withOfflinePrograms(platforms, (home, platform) => {
    for (const format of PACKAGE_FORMATS) {
      const name = buildLinuxPackage({ home, platform, format, directory: process.cwd() })
      process.stdout.write(`${name}\n`)
    }
  })
} catch (error) {
  process.stderr.write(`pack:linux: ${(error as Error).message}\n`)
  process.exitCode = 1
}
