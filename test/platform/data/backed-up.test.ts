import { expect, test } from 'vitest'
import { withRestoredDirectories } from '../../../src/platform/data/backed-up.ts'
import { BLUEPRINTS, DIRECTORIES, encodeRecord } from '../../../src/platform/state/records.ts'
import { slice } from '../world.ts'

test('a backup that records no directories restores those of its slices as missing', () => {
  const slices = [slice({ name: 'web' }), slice({ name: 'db', instances: 2, hasData: true })]
  const value = encodeRecord({ desired: { name: 'shop', slices } })
  const restored = withRestoredDirectories([{ key: `${BLUEPRINTS}shop`, value, revision: 1 }])
  const { directories } = JSON.parse(restored.find(({ key }) => key === `${DIRECTORIES}shop`).value)
  expect(directories).toMatchObject(
    [0, 1].map((ordinal) => ({ slice: 'db', ordinal, onDisk: 'missing', isRestored: true })),
  )
})
