import { setImmediate } from 'node:timers/promises'
import { noteDiscardedBuffer } from '../../base/garbage-collector.process.ts'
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
    readonly hosting: Hosting
    readonly advisories: AdvisoryStore
    readonly audit: AuditRecorder
  }

/**
 * Until a scan has unpacked this much, its pauses only yield to the event loop. A smaller scan
 * takes milliseconds, and the indexer already pauses between scans.
 */
const SHORT_SCAN_BYTES = 1_024 * 1_024

/**
 * Wires up the advisory updates, the analysis of version contents, and the alerts for new findings.
 */
export function advisoriesFeature(parts: Parts, catalog: ArtifactCatalog) {
  const { store, reader, policy, repositories, advisories, jobs, sleep } = parts
  const { search } = catalog
  const updates = new AdvisoryUpdates(parts)
  const contents = new ContentsService({
    store,
    reader,
    policy,
    repositories,
    jobs,
    sleep,
    tree: parts.tree,
    blocks: parts.blocks,
    locations: parts.locations,
    facts: parts.facts,
    hosting: parts.hosting,
    serverId: parts.serverId,
    pace: parts.pace,
    log: parts.log,
    space: search.space,
    checksums: catalog.checksums,
    catalog: search.catalog,
    refresh: search.refresh,
    onNewInputs: (key, versions) => catalog.index.updateDependencies(key, versions),
    inventories: new Inventories(store, {
      ...UNPACKERS,
      pause(bytes, newBytes) {
        if (bytes < SHORT_SCAN_BYTES) return setImmediate()
        noteDiscardedBuffer(newBytes)
        return parts.pace.pause()
      },
    }),
  })
  catalog.follower = contents.index
  const findings = {
    store,
    tree: parts.tree,
    reader,
    policy,
    repositories,
    advisories,
    contents,
    search,
    sleep,
  }
  const closed = new AbortController()
  return {
    updates,
    contents,
    findings: { ...findings, closed: closed.signal },
    warnings: new FindingWarnings(findings),
    open() {
      updates.open()
      contents.index.open()
      const alerts = new Alerts({
        store,
        repositories,
        advisories,
        contents,
        update: updates.update,
        jobs,
        sleep,
        audit: parts.audit,
        metrics: parts.metrics,
      })
      alerts.open()
    },
    close() {
      closed.abort()
      return contents.index.close()
    },
  }
}
