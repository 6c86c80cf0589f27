import type { AuditRecorder, Hosting, InlineContext } from '../../slice/index.ts'
import { type ArtifactCatalog, type CatalogParts, isLoaded } from '../search/feature.driver.ts'
import { ScanPace } from './archive/scan-pace.driver.ts'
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

/** Keeps the advisories current, reads what versions contain, and alerts where the two meet. */
export function advisoriesFeature(parts: Parts, catalog: ArtifactCatalog) {
  const updates = new AdvisoryUpdates(parts)
  const pace = new ScanPace()
  const contents = new ContentsService({
    ...parts,
    ...catalog.search,
    isLoaded,
    inventories: new Inventories(parts.store, {
      ...UNPACKERS,
      pause: (bytes) => pace.pause(bytes),
    }),
  })
  catalog.follower = contents.index
  const findings = { ...parts, contents }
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
