import { expect, onTestFinished, test } from 'vitest'
import { encodeRecord, SECRETS, TASKS } from '../../src/platform/state/records.ts'
import { PlatformState } from '../../src/platform/state/state.driver.ts'
import { hostReplicated } from '../cluster/control/replicated-host.ts'

test('decodes only the record that has changed', async () => {
  const host = hostReplicated(1)
  onTestFinished(() => host.close())
  const state = new PlatformState(host.tenant)
  const put = async (key: string) => {
    await host.tenant.write([{ kind: 'put', key, value: encodeRecord({}) }], { requestId: key })
    return (await state.read()).value
  }
  await put(`${TASKS}a`)
  const before = await put(`${SECRETS}a`)
  expect((await state.read()).value).toBe(before)
  const after = await put(`${SECRETS}b`)
  expect([...after.secrets.keys()]).toEqual(['a', 'b'])
  expect(after.secrets.get('a')).toBe(before.secrets.get('a'))
  expect(after.tasks).toBe(before.tasks)
})
