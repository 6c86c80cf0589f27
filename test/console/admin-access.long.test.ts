import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Actor, startCompany } from '../node/access/fixture.ts'
import { login } from '../node/access/openid-provider.ts'
import { startStandIn } from '../node/access/provider-stand-in.ts'
import { unpackReleasedProgram } from '../support/fixture/released.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { rows, submit } from './admin-fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

test('shows suspended users, missing groups and a rule that trusts strangers', async () => {
  const entra = await startStandIn('entra')
  onTestFinished(entra.close)
  // Only a released version still accepts such a rule.
  const launcher = join(unpackReleasedProgram('0.3.0', temporaryDirectory()), 'bin/aether.mjs')
  const old = await startCompany('', { launcher })
  await old.admin.ok('trust add open --issuer https://gitlab.com --claim user_access_level=owner')
  await old.server.stop()
  const toml = `[sign_in]\nrecheck = "300ms"\n${entra.settings}`
  const { server } = await startCompany(toml, { data: old.server.data })
  onTestFinished(() => server.stop())
  const admin = old.admin.at(server.url)
  const groupsOf = { alice: ['shop'], bob: Array.from({ length: 201 }, (_, at) => `g${at}`) }
  for (const [name, groups] of Object.entries(groupsOf)) {
    entra.accounts.set(name, { preferred_username: name, groups })
    await login(new Actor(admin.url), name)
  }
  entra.accounts.delete('alice')
  await expect.poll(() => admin.ok('user list')).toContain('alice is suspended')

  const page = await openConsole(admin.url, '/access/users', { token: admin.token })
  await rows(page, 'Users', 'alice', 'suspended', 'interaction_required').waitFor()
  await rows(page, 'Users', 'bob', 'overage').waitFor()
  await checkPage(page, 'users')
  await page.getByRole('link', { name: 'CI jobs' }).click()
  await see(page, 'the rule open trusts every job')
  await checkPage(page, 'trust-warning')
  await page.getByRole('link', { name: 'Grants' }).click()
  await submit(page, 'Add grant', { Who: 'group:shop' })
  await rows(page, 'Grants', 'group:shop').waitFor()
})
