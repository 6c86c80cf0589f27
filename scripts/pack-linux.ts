/**
 * Builds the .deb and .rpm packages in the working directory. Arguments select platforms, such as
 * `linux-x64`; the default is x64 and ARM. Requires nfpm.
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
