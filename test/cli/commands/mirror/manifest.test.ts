import { expect, test } from 'vitest'
import { utf8 } from '../../../../src/base/bytes.ts'
import { parseManifest } from '../../../../src/bundle-format/index.ts'

test.each(['null', '1', '[]', '{}'])('the manifest %s is rejected as malformed', (json) => {
  expect(parseManifest(utf8(json))).toMatchObject({ ok: false, error: { kind: 'malformed' } })
})
