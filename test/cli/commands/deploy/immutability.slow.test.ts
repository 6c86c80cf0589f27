import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startCompany } from '../../../node/access/fixture.ts'

test('a deployed file never changes, even while its version has no POM', async () => {
  const { server, admin } = await startCompany()
  onTestFinished(() => server.stop())
  const deploy = async (content: string, flags: string) => {
    writeFileSync(join(admin.home, 'sdk.bin'), content)
    const command = `deploy sdk.bin --group com.vendor --artifact sdk --version 3.2 ${flags}`
    return (await admin.run(command.trim())).exitCode
  }
  for (const flags of ['--classifier linux', '', '--classifier mac']) {
    expect(await deploy('first', flags)).toBe(0)
    expect(await deploy('other', flags)).toBe(1)
    expect(await deploy('first', flags)).toBe(0)
  }
})
