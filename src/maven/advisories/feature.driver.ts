import { setImmediate } from 'node:timers/promises'
import type { AuditRecorder, Hosting, InlineContext } from '../../slice/index.ts'
import type { ArtifactCatalog, CatalogParts } from '../search/feature.driver.ts'
import { UNPACKERS } from './archive/unpackers.driver.ts'
import { type ContentsParts, ContentsService } from './contents/contents-service.ts'
import { Inventories } from './contents/inventories.ts'
import { Alerts } from './findings/alerts.ts'
import { FindingWarnings } from './findings/warnings.ts'
import type { AdvisoryStore } from './osv/advisory-store.ts'
import { AdvisoryUpdates } from './osv/advisory-updates.ts'

type Parts = CatalogParts &
  Pick<ContentsParts, 'blocks' | 'locations'> &
  Pick<InlineContext, 'log' | 'metrics'> & {
    readonly hosting: Hosting | undefined
    readonly advisories: AdvisoryStore
    readonly audit: AuditRecorder
  }

/**
 * Below this size a scan only yields to the event loop. Such a scan takes milliseconds, and the
 * indexer already pauses between scans.
 */
const SHORT_SCAN_BYTES = 1_024 * 1_024

/**
 * Wires up the advisory updates, the analysis of version contents, and the alerts for new findings.
 */
export function advisoriesFeature(parts: Parts, catalog: ArtifactCatalog) {
  const updates = new AdvisoryUpdates(parts)
  const contents = new ContentsService({
    ...parts,
    ...catalog.search,
    inventories: new Inventories(parts.store, {
      ...UNPACKERS,
      pause: (bytes) => (bytes < SHORT_SCAN_BYTES ? setImmediate() : parts.pace.pause()),
    }),
  })
  catalog.follower = contents.index
  const findings = { ...parts, contents, search: catalog.search }
  return {
    updates,
    contents,
    findings,
    warnings: new FindingWarnings(findings),
    open() {
      updates.open()
      contents.index.open()
      new Alerts({ ...findings, update: updates.update }).open()
    },
    close: () => contents.index.close(),
  }
}
