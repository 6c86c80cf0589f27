import { type PreparedLaunch, prepareLaunch } from '../../../src/platform/launch/launch.driver.ts'

/** How a node starts this jar. */
export async function preparedLaunch(jar: string, directory: string): Promise<PreparedLaunch> {
  const launch = await prepareLaunch({
    ...{ jar, directory, digest: 'bench', data: undefined, java: undefined, args: [], env: {} },
    ...{ memoryBytes: 512 * 1_024 ** 2, config: {}, platform: { url: '', token: '' } },
  })
  if (!launch.ok) throw new Error(launch.error.detail)
  // What is installed runs the host as it was built.
  const args = launch.value.args.map((it) =>
    it.replace(/src(.launch.module-host.driver)\.ts$/, 'dist$1.js'),
  )
  return { ...launch.value, args }
}
