import type { Versioned } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { type Outcome, storeFailure } from '../refusal.ts'
import type { Host } from './host.ts'

type Entry = Versioned & { readonly sortKey: string }

/** The entries of a small space whose one partition key is its name. */
export async function scanAll(host: Host, space: string): Promise<Outcome<readonly Entry[]>> {
  const entries: Entry[] = []
  for (let options = {}; ; ) {
    const page = await host.map.space(space).scan(space, '', options)
    if (!page.ok) return storeFailure(page.error)
    entries.push(...page.value.entries)
    if (page.value.next === undefined) return ok(entries)
    options = { after: page.value.next }
  }
}
