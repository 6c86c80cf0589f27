import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, test } from 'vitest'
import { readLocalAccess } from '../../../src/base/local-access.disk.ts'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { offerLocalAccess } from '../../../src/node/offer-local-access.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const URL = 'https://repo.example.com:443'

async function startNode(directory: string, host = '0.0.0.0'): Promise<Authenticator> {
  const authenticator = new Authenticator('none')
  const logger = pino({ enabled: false })
  await offerLocalAccess(directory, { url: URL, host, authenticator, logger })
  authenticator.setState({ tokens: [] })
  return authenticator
}

test('the token administers its own node, also after a restart, and no other node', async () => {
  const directory = temporaryDirectory()
  await startNode(directory)
  const header = `Bearer ${readLocalAccess(directory)!.token}`
  const restarted = await startNode(directory)
  expect(restarted.authenticate(header, {})?.may('administer')).toBe(true)
  expect(restarted.authenticate(`${header}x`, {})).toBeUndefined()
  const other = await startNode(temporaryDirectory())
  expect(other.authenticate(header, {})).toBeUndefined()
})

test.each([
  ['0.0.0.0', '127.0.0.1'],
  ['10.0.0.1', '10.0.0.1'],
])('a node that listens on %s is reached at %s, by its user only', async (host, address) => {
  const directory = temporaryDirectory()
  await startNode(directory, host)
  expect(readLocalAccess(directory)).toMatchObject({ url: URL, address })
  expect(statSync(join(directory, 'access.json')).mode & 0o777).toBe(0o600)
})

test.each(['', 'null', '{"url":"nonsense","address":"","token":""}'])(
  'the damaged file %j gives no access, and is replaced at the next start',
  async (content) => {
    const directory = temporaryDirectory()
    writeFileSync(join(directory, 'access.json'), content)
    expect(readLocalAccess(directory)).toBeUndefined()
    await startNode(directory)
    expect(readLocalAccess(directory)?.token).toMatch(/^aether_.{43}$/)
  },
)
