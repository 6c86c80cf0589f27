import { expect, test } from 'vitest'
import { parseHistoryHeaders } from '../../../../src/maven/write/deploy/history-headers.ts'
import { createPrincipal } from '../../../../src/slice/index.ts'

const ADMIN = createPrincipal({
  name: 'admin',
  isAnonymous: false,
  permissions: [{ action: 'administer' }],
})

test.each(['aether-deployed', 'aether-last-download'])(
  'rejects a date in %s that is not in the calendar',
  (header) => {
    const parse = (time) =>
      parseHistoryHeaders({ 'aether-deployed': '2019-01-01T00:00:00Z', [header]: time }, ADMIN)
    expect(parse('2020-02-29T12:00:00Z')).toMatchObject({ ok: true })
    expect(parse('2019-02-29T12:00:00Z')).toMatchObject({ error: { kind: 'invalid' } })
  },
)
