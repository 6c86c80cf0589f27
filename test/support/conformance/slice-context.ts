/** What a slice may rely on, whatever runs it and whatever it is written in. `probe-slice.ts` has its methods. */
import { expect, it } from 'vitest'

/** Calls a method of the probe. Rejects with a `CallError`. */
export type Ask = (method: string, input?: unknown, timeoutMs?: number) => Promise<unknown>

/** The probe is configured with `colour = "blue"`, and has had no calls yet. */
export function describeSliceContext(ask: Ask): void {
  it('brings JSON to a method and its result back', async () => {
    const inputs = [
      { text: 'Grüße, 你好 🎉', list: [1, 2.5, null, true], deep: { a: {} } },
      'text',
      0,
    ]
    for (const input of inputs) expect(await ask('echo', input)).toEqual(input)
    const large = { text: 'ü'.repeat(300_000) }
    expect(await ask('echo', large)).toEqual(large)
    expect(await ask('nothing')).toBeUndefined()
  })

  it('tells a caller apart what a method refuses and that it has failed', async () => {
    const refused = { kind: 'refused-input', message: expect.stringContaining('only 3 are left') }
    await expect(ask('refuse')).rejects.toMatchObject(refused)
    const failed = { kind: 'failed', message: expect.not.stringContaining('secret') }
    await expect(ask('fail')).rejects.toMatchObject(failed)
    await expect(ask('missing')).rejects.toMatchObject({ kind: 'unknown' })
  })

  it('gives a slice its configuration', async () => {
    expect(await ask('colour')).toBe('blue')
  })

  it('calls another slice by its name', async () => {
    expect(await ask('callEcho', { item: 'book' })).toEqual({ item: 'book' })
    expect(await ask('callSlow')).toBe('timeout')
    expect(await ask('callUnknown')).toBe('unknown')
  })

  it('carries the deadline along', async () => {
    for (const method of ['remaining', 'callRemaining']) {
      // Less than what is waited for by default, and enough for a busy machine.
      const remainingMs = await ask(method, null, 5_000)
      expect(remainingMs).toBeGreaterThan(0)
      expect(remainingMs).toBeLessThanOrEqual(5_000)
    }
    await expect(ask('callSlowly', null, 200)).rejects.toMatchObject({ kind: 'timeout' })
  })

  it('takes a deadline that stands for none', async () => {
    expect(await ask('callEcho', 1, 2 ** 63)).toBe(1)
  })

  it('keeps a map for the blueprint', async () => {
    const value = { text: 'ü', list: [1, null] }
    expect(await ask('keep', value)).toEqual(value)
    expect(await ask('keepOnce', 1)).toBe(true)
    expect(await ask('keepOnce', 2)).toBe(false)
    expect(await ask('compete', 0)).toEqual([true, false])
    expect(await ask('keys')).toEqual(['a/first', 'a/last'])
    expect(await ask('forget')).toBe(true)
    expect(await ask('keys')).toEqual(['a/last'])
  })
}

/** What `aether/slice` adds for slices in TypeScript. */
export function describeSliceLibrary(ask: Ask): void {
  it('frees work that outlasts a call from its deadline', async () => {
    await ask('beginWork', null, 5_000)
    expect(await ask('workRemaining')).toBeGreaterThan(60_000)
  })

  it('does not take an error of a map for the word of the method that nothing has run', async () => {
    await expect(ask('keepUnder', '')).rejects.toMatchObject({ kind: 'failed' })
  })

  it('runs the calls for a key in their order, without being awaited', async () => {
    expect(await ask('keepInOrder', 30)).toEqual(Array.from({ length: 30 }, (_, at) => at))
  })

  it.each(['.', '..', 'a/../b', 'a?b#c', '100%', ' ü '])('keeps the key %j', async (key) => {
    expect(await ask('keepUnder', key)).toBe(key)
  })
}
