import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

function variablesFor(content: string) {
  const file = join(temporaryDirectory(), 'token')
  writeFileSync(file, content)
  return { AETHER_ADMIN_TOKEN_FILE: file }
}

test('the first token comes from the file and is never shown; a later one gets a warning', async () => {
  const [first, second] = ['f'.repeat(32), 's'.repeat(32)]
  const statusOf = async (url: string, token: string) => {
    const headers = { Authorization: `Bearer ${token}` }
    return (await sendRequest(`${url}/api/v1/tokens`, { headers })).status
  }
  const server = await startServer({ env: variablesFor(`\ufeff${first}\r\n`) })
  expect(await statusOf(server.url, first)).toBe(200)
  await server.stop()
  expect(server.token).toBeUndefined()
  expect(server.output.stdout + server.output.stderr).not.toMatch(/f{32}|admin_token_file/)

  const again = await startServer({ data: server.data, env: variablesFor(second) })
  expect([await statusOf(again.url, first), await statusOf(again.url, second)]).toEqual([200, 401])
  await again.stop()
  expect(again.output.stderr).toContain('the token in admin_token_file was not registered')
})

test.each(['hunter2', `hunter2 ${'x'.repeat(32)}`])('%j is refused, and not quoted', (content) => {
  const { detail } = readConfig({}, variablesFor(content)).error
  expect(detail).toMatch(/^AETHER_ADMIN_TOKEN_FILE: admin_token_file: .* 32 to 512 ASCII/)
  expect(detail).not.toContain('hunter2')
})
