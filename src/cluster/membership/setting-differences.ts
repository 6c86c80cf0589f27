/** Compares the settings that must be equal on all nodes, using the digests in heartbeats. Pure. */
import type { NodeId } from '../../base/ids.ts'
import type { MemberHealth } from './member-health.ts'

/** A setting that differs between nodes. The nodes within each group have the same value. */
export type SettingDifference = {
  readonly setting: string
  readonly groups: readonly (readonly NodeId[])[]
}

/**
 * Returns the settings that differ between members, or undefined if there are none. Ignores members
 * that are down, and members whose version does not report the setting.
 */
export function settingDifferences(
  health: readonly MemberHealth[],
): readonly SettingDifference[] | undefined {
  const reports = health
    .filter(({ state }) => state !== 'down')
    .flatMap(({ id, vitals }) => (vitals?.settings ?? []).map((report) => ({ id, ...report })))
  const bySetting = Map.groupBy(reports, ({ name }) => name)
  const differences = [...bySetting].flatMap(([setting, values]) => {
    const byDigest = [...Map.groupBy(values, ({ digest }) => digest).values()]
    const groups = byDigest.map((group) => group.map(({ id }) => id))
    return groups.length > 1 ? { setting, groups } : []
  })
  return differences.length > 0 ? differences : undefined
}
