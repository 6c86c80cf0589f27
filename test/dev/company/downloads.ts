/** A month of downloads. No request can be dated back, so they are written to the store. */
import { DAY_MS } from '../../../src/base/duration.ts'
import { formatUtcDate } from '../../../src/base/timestamp.ts'
import { DownloadStore } from '../../../src/maven/policy/usage/download-store.ts'
import { mergeDownloads } from '../../../src/maven/policy/usage/downloads.ts'
import { orThrow } from '../../../src/maven/store/read-failure.ts'

export const PROXY = 'third-party'

const DAYS = 30

/** The downloads on an average working day, by repository. */
const DAILY = {
  releases: {
    'com/acme/commons/money:3.4.1': 64,
    'com/acme/payments/ledger-client:2.1.0': 38,
    'com/acme/payments/ledger-client:1.10.0': 17,
    'com/acme/shop/checkout:5.0.2': 12,
    'com/acme/shop/refunds:0.8': 5,
  },
  [PROXY]: {
    'org/example/logging:2.0.0': 96,
    'org/example/http-client:4.2.0': 71,
    'org/example/templates:1.4.0': 52,
    'org/example/json:1.1.0': 52,
    'org/example/json:1.3.0': 24,
  },
}

/** Writes the counts, unless an earlier start of the repository has. */
export async function seedDownloads(context): Promise<void> {
  const write = (space, key, operations) =>
    space.write(key, operations, { requestId: context.newRequestId() })
  const store = new DownloadStore({ write }, context.map)
  if (orThrow(await store.sinceMs()) !== undefined) return
  orThrow(await store.begin(Date.now() - DAYS * DAY_MS))
  for (const [repository, rates] of Object.entries(DAILY)) {
    const versions = Object.entries(rates).map(([name, rate]) => {
      const [artifactDirectory, version] = name.split(':')
      return { repository, artifactDirectory, version, counts: monthAt(rate) }
    })
    const counts = versions.map((it) => it.counts).reduce(mergeDownloads)
    const total = { repository, artifactDirectory: '', version: '', counts }
    const unwritten = await store.add([...versions, total])
    if (unwritten.length > 0) throw new Error("The sample's downloads could not be written.")
  }
}

/** Returns counts that grow over the month, vary a little, and drop on weekends. */
function monthAt(rate: number) {
  const days = Array.from({ length: DAYS }, (_, age) => {
    const lastMs = Date.now() - age * DAY_MS
    const isWeekend = [0, 6].includes(new Date(lastMs).getUTCDay())
    const share = (isWeekend ? 0.2 : 1) * (1.2 - age / 75 + Math.sin(age * rate) / 4)
    const count = Math.round(rate * share)
    const users = [{ name: 'ci', lastMs }]
    return {
      downloads: count,
      pomDownloads: count,
      lastMs,
      days: { [formatUtcDate(lastMs)]: [count, count] },
      users,
    }
  })
  return days.reduce(mergeDownloads)
}
