import { expect, test } from 'vitest'
import { toneOf } from '../../src/console/admin/components/state-tone.ts'

test.each(['down', 'disk full', 'disk stalled'])('the node state "%s" is red', (state) => {
  expect(toneOf(state)).toBe('bad')
})
