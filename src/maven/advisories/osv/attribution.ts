/**
 * The attributions that the licences of OSV's sources require, selected by a record's ID prefix.
 */
import { ownValue } from '../../../base/own-value.ts'

const CREDITS: Readonly<Record<string, string>> = {
  GHSA:
    'Contains data from the GitHub Advisory Database ' +
    '(https://github.com/github/advisory-database), by GitHub and its contributors, under CC BY 4.0 ' +
    '(https://creativecommons.org/licenses/by/4.0/), without warranty.',
  MAL:
    'Contains data from OpenSSF Malicious Packages (https://github.com/ossf/malicious-packages), ' +
    'under Apache-2.0 (https://www.apache.org/licenses/LICENSE-2.0), without warranty.',
}

const DEFAULT_CREDIT =
  'Contains records from other databases. OSV lists their licences: ' +
  'https://google.github.io/osv.dev/data/'

export function attributionOf(id: string): string {
  return ownValue(CREDITS, id.split('-', 1)[0] ?? '') ?? DEFAULT_CREDIT
}
