import { expect, onTestFinished, test } from 'vitest'
import { Actor, startCompany } from '../node/access/fixture.ts'
import { login } from '../node/access/openid-provider.ts'
import { startStandIn } from '../node/access/provider-stand-in.ts'
import { rows, submit } from './admin-fixture.ts'
import { checkPage, openConsole } from './fixture.ts'

test('shows suspended users and missing groups', async () => {
  const entra = await startStandIn('entra')
  onTestFinished(entra.close)
  const toml = `[sign_in]\nrecheck = "300ms"\n${entra.settings}`
  const { admin } = await startCompany(toml)
  const groupsOf = { alice: ['shop'], bob: Array.from({ length: 201 }, (_, at) => `g${at}`) }
  for (const [name, groups] of Object.entries(groupsOf)) {
    entra.accounts.set(name, { preferred_username: name, groups })
    await login(new Actor(admin.url), name)
  }
  entra.accounts.delete('alice')
  await expect
    .poll(() => admin.json('user list'))
    .toMatchObject({
      users: [{ name: 'alice', suspendedBecause: expect.any(String) }, { name: 'bob' }],
    })

  const page = await openConsole(admin.url, '/access/users', { token: admin.token })
  await rows(page, 'Users', 'alice', 'suspended', 'interaction_required').waitFor()
  await rows(page, 'Users', 'bob', 'overage').waitFor()
  await checkPage(page, 'users')
  await page.getByRole('link', { name: 'Grants' }).click()
  await submit(page, 'Add grant', { Who: 'group:shop' })
  await rows(page, 'Grants', 'group:shop').waitFor()
})
