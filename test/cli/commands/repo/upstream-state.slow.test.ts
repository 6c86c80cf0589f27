import { expect, onTestFinished, test } from 'vitest'
import { pomPath, startCompany } from '../../../node/access/fixture.ts'

test('a proxy is ok only while the answers of its upstream show that', async () => {
  const [upstream, { server, admin }] = await Promise.all([startCompany(), startCompany()])
  onTestFinished(() => Promise.all([upstream.server.stop(), server.stop()]))
  for (const version of [1, 2, 3]) await upstream.admin.deploy(`org.lib:lib:${version}`)
  const { token } = await upstream.admin.createToken('proxy --role read')
  const base = `${upstream.server.url}/repository`
  const fetchVersion = (version) => admin.status(`public/${pomPath(`org.lib:lib:${version}`)}`)
  const state = async () => /^vendor +(.*?) {2}/m.exec(await admin.ok('repo status'))[1]
  const findings = async () => {
    const all = JSON.parse((await admin.run('status --json')).stdout).findings
    return all.filter(({ check }) => check === 'upstreams')
  }

  await admin.ok(`repo add vendor --url ${base}/relases --bearer --exclusive com.vendor`, token)
  expect([await state(), await findings()]).toEqual(['not asked', []])
  expect(await fetchVersion(1)).toBe(404)
  expect(await state()).toBe('nothing found')
  expect(await findings()).toMatchObject([{ next: expect.stringContaining('vendor --url') }])

  await admin.ok(`repo set vendor --url ${base}/releases --bearer`, token)
  await upstream.admin.ok('block org.lib:lib:2 --reason broken')
  const blocked = await admin.run('resolve org.lib:lib:2@pom')
  expect(blocked.stderr).toContain('may be blocking this file')
  expect(blocked.stderr).not.toContain('Use a token')
  expect(await state()).toBe('failing')
  expect(await fetchVersion(1)).toBe(200)
  await expect.poll(state).toBe('ok')
  expect(await findings()).toMatchObject([{ status: 'ok' }])

  await upstream.admin.ok('token revoke proxy')
  expect(await fetchVersion(3)).toBe(403)
  expect(await state()).toBe('failing')
  expect(await findings()).toMatchObject([
    { status: 'warning', summary: expect.stringMatching(/^vendor: .* answers 401/) },
  ])
  expect((await admin.json('repo status')).remotes).toMatchObject([
    { state: 'failing', isFailing: true },
  ])
})
