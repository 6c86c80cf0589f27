import { readFileSync } from 'node:fs'
import type { Page } from 'playwright-core'
import { Actor, startCompany } from '../node/access/fixture.ts'
import { startNginx } from '../support/fixture/nginx.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { openConsole } from './fixture.ts'
import { deploySample } from './sample.ts'

const MANUAL = new URL('../../docs/operate/install.md', import.meta.url)

/** Starts a node with sample data behind nginx: with TLS, a sub-path, and the manual's lines. */
export async function startProxiedCompany() {
  const [port, ownPort] = [await freePort(), await freePort()]
  const url = `https://localhost:${port}/tools/maven`
  const backups = temporaryDirectory()
  const settings = `public_url = "${url}"
    [backup]
    directory = "${backups}/backups"
    key_file = "${backups}/key"`
  const admin = (await startCompany(settings, { port: ownPort })).admin.at(
    `http://127.0.0.1:${ownPort}`,
  )
  const [, location] = /```nginx\n([^`]+)/.exec(readFileSync(MANUAL, 'utf8'))
  await startNginx(
    port,
    location.replace('location /', 'location /tools/maven/').replace('8080', ownPort),
    { tls: true },
  )
  await deploySample(admin)
  await admin.ok('grant group:developers deploy')
  await admin.ok('grant group:admins admin')

  const open = (path: string, options = {}) =>
    openConsole(url, path, { token: admin.token, ignoreHTTPSErrors: true, ...options })
  return {
    url,
    /** Reaches the node directly. */
    admin,
    open,
    openSignedOut: (path: string, refusals = []) => open(path, { token: undefined, refusals }),
    async addUser(name: string, group = 'developers'): Promise<Actor> {
      const link = await admin.ok(`user add ${name} --member-of ${group}`)
      const user = new Actor(admin.url)
      await user.ok(`login --link ${link.replace(url, admin.url)}`, 'a password')
      return user
    },
  }
}

/** Returns the bytes of the file that `click` saves. */
export async function downloadBy(page: Page, click: () => Promise<void>): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent('download'), click()])
  return readFileSync(await download.path())
}

/** Returns the token or link that a dialog shows once. */
export function shownSecret(page: Page): Promise<string> {
  return page.locator('dialog pre').first().innerText()
}
