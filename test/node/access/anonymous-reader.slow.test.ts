import { expect, onTestFinished, test } from 'vitest'
import { startCompany } from './fixture.ts'

const REALM = 'Acme'

test.each([
  ['a grant', '', 'grant anonymous deploy'],
  ['the setting', 'anonymous_read = true', 'whoami'],
])(
  "anonymous downloads by %s open neither metrics nor the cluster's state",
  async (_, toml, command) => {
    const { server, admin, anonymous } = await startCompany(`realm = "${REALM}"\n${toml}`)
    onTestFinished(() => server.stop())
    await admin.ok(command)
    const reader = await admin.createToken('prometheus')
    for (const path of ['/', 'public/', '/api/v1/browse'])
      expect(await anonymous.status(path)).toBe(200)
    for (const path of ['/metrics', '/%6detrics', '/api/v1/cluster', '/api/v1/cluster/requests']) {
      const { status, headers } = await anonymous.get(path)
      expect([path, status, headers.get('www-authenticate')]).toEqual([
        path,
        401,
        expect.stringContaining(REALM),
      ])
      expect(await reader.status(path)).toBe(200)
    }
  },
)
