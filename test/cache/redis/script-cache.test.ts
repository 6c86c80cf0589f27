import { expect, test } from 'vitest'
import { compileScript } from '../../../src/cache/lua/index.ts'
import { ScriptCache } from '../../../src/cache/redis/server/script-cache.ts'

test('a script from an older process serves each space until that space flushes', () => {
  const scripts = new ScriptCache()
  const script = scripts.add(undefined, 'old', () => compileScript('return 1'))
  scripts.add('shop', 'new', () => script)
  scripts.flush('billing')
  expect([scripts.find('shop', 'old'), scripts.find('billing', 'old')]).toEqual([script, undefined])
  scripts.flush(undefined)
  expect([scripts.find('shop', 'old'), scripts.find('shop', 'new')]).toEqual([undefined, script])
})
