import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { Directory, isSlapdMissing } from '../node/access/directory.ts'
import { Actor, startCompany } from '../node/access/fixture.ts'
import { startProvider } from '../node/access/openid-provider.ts'
import { freePort } from '../support/fixture/port.ts'
import { rows } from './admin-fixture.ts'
import { checkPage, openConsole, see, seeAlert, seeEmpty } from './fixture.ts'

test('asks for a token, refuses a wrong one, and asks again when it is revoked', async () => {
  const { admin } = await startCompany()
  const { token } = await admin.createToken('laptop --role read')
  const page = await openConsole(admin.url, '/', { refusals: [401] })
  await page.getByLabel('Token').fill('aether_wrong')
  await page.keyboard.press('Enter')
  await seeAlert(page, 'token', 'valid')
  await checkPage(page, 'sign-in')

  await page.getByLabel('Token').fill(` ${token} `)
  await page.keyboard.press('Enter')
  await see(page, `<url>${admin.url}/repository/public</url>`)
  expect(await page.context().cookies()).toEqual([])

  await admin.ok('token revoke laptop')
  await page.getByRole('link', { name: 'Browse' }).click()
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  expect(await page.evaluate(() => localStorage.length)).toBe(0)
})

test('a link signs one browser in as an administrator, until it signs out', async () => {
  const { admin } = await startCompany()
  const path = (await admin.ok('console')).replace(`${admin.url}/console`, '')
  const page = await openConsole(admin.url, path)
  await see(page, 'First steps')
  expect(page.url()).toBe(`${admin.url}/console/`)

  const late = await openConsole(admin.url, path, { refusals: [403] })
  await see(late, 'link', 'once')
  await checkPage(late, 'sign-in-link-used')
  await late.goto(await admin.ok('console'))
  await see(late, 'First steps')

  await page.getByRole('button', { name: 'Sign out' }).click()
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  const { tokens } = await admin.json('token list')
  expect(tokens.filter(({ isLogin }) => isLogin)).toHaveLength(1)
})

test.skipIf(isSlapdMissing)('a person of the directory makes and revokes a token', async () => {
  const directory = await Directory.create()
  await directory.addUser('alice', 'shop')
  const { admin } = await startCompany(directory.settings())
  await admin.ok('grant group:shop deploy --group com.acme.shop')
  await admin.ok('repo add central --url https://upstream.test/maven2 --offline')
  await admin.ok('grant group:shop read --repository central')
  const page = await openConsole(admin.url, '/tokens')
  await page.getByLabel('User name').fill('alice')
  await page.getByLabel('Password').fill('password of alice')
  await page.keyboard.press('Enter')

  await page.getByRole('button', { name: 'New token' }).click()
  await page.getByLabel('Name').fill('laptop')
  await page.getByLabel('Role').selectOption('deploy')
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByRole('button', { name: 'Copy settings.xml' }).click()
  const settings = await page.evaluate(() => navigator.clipboard.readText())
  const builds = new Actor(admin.url, /^<settings>.*<password>(.*)<\/password>/s.exec(settings)[1])
  expect(await builds.deploy('com.acme.shop:cart:1.0')).toBe(201)
  expect(settings).toContain('<mirrorOf>external:*')
  await page.getByRole('tab', { name: 'Gradle (Groovy)' }).click()
  await page.getByRole('tab', { name: 'aether.gradle' }).waitFor()
  await checkPage(page, 'token-created')
  await page.getByRole('button', { name: 'Done' }).click()
  await checkPage(page, 'tokens')

  await page.getByRole('button', { name: 'Revoke laptop' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click()
  await expect.poll(() => builds.status('/api/v1/me')).toBe(401)

  await page.getByRole('button', { name: 'Sign out' }).click()
  await page.getByLabel('User name').waitFor()
  expect((await admin.json('user list')).users).toMatchObject([{ name: 'alice', tokens: [] }])
})

test('a local user is added, sets and changes her password, and is reset and removed', async () => {
  const { admin } = await startCompany()
  await admin.ok('grant group:developers deploy --group com.acme')
  const users = await openConsole(admin.url, '/access/users', { token: admin.token })
  const confirm = (name: string) =>
    users.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  await users.getByRole('button', { name: 'Add user' }).click()
  await users.getByLabel('Name', { exact: true }).fill('ann')
  await users.getByLabel('Member of').fill('developers')
  await confirm('Add')
  const link = await users.getByRole('dialog').locator('pre').innerText()
  await checkPage(users, 'user-link')
  await confirm('Done')
  await rows(users, 'Users', 'ann', 'No password yet').waitFor()
  await checkPage(users, 'local-users')

  const page = await openConsole(admin.url, link.split('/console')[1])
  await page.getByLabel('New password').fill('first password')
  await page.getByLabel('Confirm password').fill('first passwort')
  await page.keyboard.press('Enter')
  await seeAlert(page, 'passwords', 'match')
  await checkPage(page, 'set-password')
  await page.getByLabel('Confirm password').fill('first password')
  await page.keyboard.press('Enter')
  await see(page, 'deploy com.acme')

  await page.getByRole('button', { name: 'Change password' }).click()
  await page.getByLabel('Old password').fill('first password')
  for (const label of ['New password', 'Confirm password']) {
    await page.getByLabel(label).fill('second password')
  }
  await page.keyboard.press('Enter')
  await see(page, 'password', 'changed')
  await checkPage(page, 'own-password')
  await page.getByRole('button', { name: 'Sign out' }).click()
  await page.getByLabel('User name').fill('ann')
  await page.getByLabel('Password').fill('second password')
  await page.keyboard.press('Enter')
  await see(page, 'deploy com.acme')
  await page.close()

  await users.getByRole('button', { name: 'Groups of ann' }).click()
  await users.getByLabel('Member of').fill('developers, Release Managers')
  await confirm('Save')
  await see(users, 'no permissions', 'Release Managers')
  await users.getByRole('button', { name: 'Reset user ann' }).click()
  await confirm('Reset')
  await confirm('Done')
  expect((await admin.json('user list')).users).toMatchObject([{ name: 'ann', tokens: [] }])
  await users.getByRole('button', { name: 'Remove user ann' }).click()
  await confirm('Remove')
  await seeEmpty(users, 'users')
})

/** A proxy that serves the node below `/tools/maven`, and removes that without telling it. */
async function startPrefixProxy(port: number): Promise<string> {
  const prefix = '/tools/maven'
  const proxy = createServer((incoming, response) => {
    const { url, method, headers } = incoming
    if (!url.startsWith(`${prefix}/`)) return response.writeHead(404).end()
    const options = { host: '127.0.0.1', port, path: url.slice(prefix.length), method, headers }
    const passed = request(options, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
    )
    incoming.pipe(passed.on('error', () => response.destroy()))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  return `http://127.0.0.1:${proxy.address().port}${prefix}`
}

test('below a path prefix, a link leads through OpenID Connect to its page', async () => {
  const port = await freePort()
  const url = await startPrefixProxy(port)
  const provider = await startProvider([url])
  onTestFinished(() => provider.close())
  provider.accounts.set('id-bob', { preferred_username: 'bob', groups: [] })
  const { admin } = await startCompany(provider.settings, { port })
  await admin.ok('grant authenticated read')
  await admin.deploy('com.acme:cart:1.0')

  const issuer = /http:[^"]+/.exec(provider.settings)[0]
  const path = '/artifacts/com.acme/cart/1.0?tab=versions'
  const page = await openConsole(url, path, { otherOrigins: [issuer] })
  await page.getByRole('button', { name: 'single sign-on' }).click()
  await page.locator('[name=login]').fill('id-bob')
  await page.locator('[name=password]').fill('any')
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'Continue' }).click()
  await page.getByRole('table', { name: 'Versions' }).waitFor()
  expect(page.url()).toBe(`${url}/console${path}`)

  await page.goto(`${url}/`)
  await see(page, `<url>${url}/repository/public</url>`)
  await see(page, /^bob$/)
})
