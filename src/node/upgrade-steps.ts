/** The changelog's required actions that apply to a server which an older release has run. */

import { PREVIOUS_RELEASE } from '../base/previous-release.ts'
import { TOKEN_PREFIX } from '../base/stored-names.ts'
import type { StoredControl } from '../cluster/data-check.driver.ts'
import { FLOOR_LEVEL } from '../cluster/index.ts'

const SKIPS_RELEASES =
  `this server last ran a release before ${PREVIOUS_RELEASE}, whose steps this version cannot check. ` +
  'Follow "Action required" in the changelog for each release that you skip'

/** Returns the steps, until all members have started with this release. */
export function upgradeSteps(control: StoredControl | undefined): string[] {
  if (control === undefined || control.applied.list(TOKEN_PREFIX).length === 0) return []
  return control.level < FLOOR_LEVEL ? [SKIPS_RELEASES] : []
}
