/** Whether what a node shows of a stream or a bucket agrees with what its clients were told. Pure. */

/** By value, the offset that its append was confirmed with; undefined without an answer. */
export type SentMessages = ReadonlyMap<string, number | undefined>

export type Message = { readonly offset: number; readonly value: string }

/** Every message is sent once, so it may be there once at most. */
export function streamFaults(sent: SentMessages, found: readonly Message[]): string[] {
  const faults: string[] = []
  const offsets = new Map<string, number>()
  for (const { offset, value } of found) {
    if (!sent.has(value)) faults.push(`${offset} has a message that nobody sent`)
    if (offsets.has(value)) faults.push(`message ${value} is there twice`)
    offsets.set(value, offset)
  }
  for (const [value, confirmed] of sent) {
    const offset = offsets.get(value)
    if (confirmed === undefined || offset === confirmed) continue
    faults.push(
      `message ${value} was confirmed at ${confirmed}, and is at ${offset ?? 'no offset'}`,
    )
  }
  return faults
}

/** By key, what may be found: the digest of an object, or undefined for none. */
export type PossibleObjects = ReadonlyMap<string, ReadonlySet<string | undefined>>

/** `found` has the digest of each object that can be read, and `listed` the keys of a listing. */
export function bucketFaults(
  possible: PossibleObjects,
  found: ReadonlyMap<string, string>,
  listed: readonly string[],
): string[] {
  const faults = listed.filter((key) => !found.has(key)).map((key) => `${key} is only listed`)
  for (const [key, digests] of possible) {
    const digest = found.get(key)
    if (digest !== undefined && !listed.includes(key)) faults.push(`${key} is not listed`)
    if (digests.has(digest)) continue
    faults.push(digest === undefined ? `${key} is lost` : `${key} is not what was confirmed last`)
  }
  return faults
}
