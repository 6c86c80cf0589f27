import { expect, onTestFinished, test } from 'vitest'
import { requireOutsideStore } from '../../../src/node/backup/outside-store.ts'
import {
  BLUEPRINTS,
  GENERATIONS,
  generationKey,
  INSTANCE_KEY,
  serviceSecretOf,
} from '../../../src/platform/index.ts'
import { openS3 } from '../../../src/storage/s3-client/s3.http.ts'
import { useEndpoint } from '../../storage/s3-client/fixture.ts'

const KEY = 'ab'.repeat(32)

test.each([0, 1])(
  "refuses the key of the cluster's own files in generation %i, and no other",
  async (number) => {
    const credentials = {
      accessKeyId: 'shop',
      secretAccessKey: serviceSecretOf(generationKey(KEY, number), 'files', 'shop'),
    }
    onTestFinished(useEndpoint('http://127.0.0.1:9', credentials))
    const store = await openS3({ bucket: 'store', prefix: '' })
    onTestFinished(() => store.close())
    const check = (key: string, blueprint: string) => {
      const state = { [INSTANCE_KEY]: key, [BLUEPRINTS + blueprint]: '{}' }
      if (number > 0) state[GENERATIONS + blueprint] = JSON.stringify({ format: 1, number })
      return requireOutsideStore(store, async (name) => state[name])
    }
    await expect(check(KEY, 'shop')).rejects.toThrow("this cluster's own files service")
    await expect(check('cd'.repeat(32), 'shop')).resolves.toBeUndefined()
    await expect(check(KEY, 'other')).resolves.toBeUndefined()
  },
)
