import { expect, test } from 'vitest'
import { keysTable } from '../../../scripts/reference/schema-keys.ts'

test('the reference shows the value of a default that is an imported constant', () => {
  expect(keysTable('node/config/config.ts', 'const Settings')).toContain('| `data` | `"data"` |')
})
