import { expect, onTestFinished, test } from 'vitest'
import { TokenCipher } from '../../../../src/node/access/token-cipher.ts'
import { ExchangedTokens } from '../../../../src/node/access/trust/exchanged-tokens.ts'
import { hostReplicated } from '../../../cluster/control/replicated-host.ts'

const HOUR = 3_600_000
const SHOP = { name: 'shop', role: 'deploy', claims: { repository: 'acme/shop' } }
const WEB = { name: 'web', role: 'admin', claims: { repository: 'acme/web' } }

/** The tokens as two nodes of one cluster see them. */
function cluster(): ExchangedTokens[] {
  const host = hostReplicated(1)
  onTestFinished(() => host.close())
  const access = { control: host.tenant, newRequestId: () => 'one' }
  return [1, 2].map(() => new ExchangedTokens(new TokenCipher(access, 'key')))
}

test('a token holds on every node for an hour, by the rules that its job has matched', async () => {
  const [first, second] = cluster()
  const { token } = (await first.issue([SHOP], 0)).value
  expect((await second.read(token, [SHOP, WEB], HOUR - 1)).value.rules).toEqual([SHOP])
  expect((await second.read(token, [SHOP], HOUR)).error.title).toBe('Token expired')
  expect((await second.read(token, [{ ...WEB, name: 'shop' }], 1)).error.status).toBe(401)
})

test('a token that is damaged, or of another cluster, is unknown', async () => {
  const [[ours], [other]] = [cluster(), cluster()]
  const { token } = (await ours.issue([SHOP], 0)).value
  const unknown = { ok: true, value: undefined }
  expect(await ours.read(token.slice(0, -4), [SHOP], 1)).toEqual(unknown)
  expect(await other.read(token, [SHOP], 1)).toEqual(unknown)
  await other.issue([SHOP], 0)
  expect(await other.read(token, [SHOP], 1)).toEqual(unknown)
})
