/** `promtool` evaluates the alert rules on made-up series, and parses the dashboard's queries. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { ALERTS, DASHBOARD_QUERIES, RULES_FILE } from './monitoring.ts'
import { lacks } from './tools.ts'

const GB = 2 ** 30

/** Values in promtool's notation, one a minute; a number stays the same for all six hours. */
type Series = Record<string, string | number>

/** What each of the two nodes of a cluster without a fault reports. */
const HEALTHY: Series = {
  'aether_build_info{version="1"}': 1,
  'aether_cluster_has_quorum{}': 1,
  'aether_cluster_member_up{member="n2"}': '1x98 0x3 1x300',
  'aether_cluster_member_duplicated{member="n2"}': 0,
  'aether_cluster_member_disk_stalled{member="n2"}': 0,
  'aether_partitions_lacking_copies{copies="0"}': 0,
  'aether_partitions_lacking_copies{copies="2"}': '0x100 1024x10 0x300',
  'aether_chunks_lacking_copies{copies="0"}': 0,
  'aether_chunks_lacking_copies{copies="2"}': 0,
  'aether_records_damaged{}': '0x98 1x2 0x300',
  'aether_chunks_damaged{}': 0,
  'aether_disk_total_bytes{}': 100 * GB,
  'aether_disk_free_bytes{}': `${30 * GB}-100000x400`,
  'aether_disk_sync_duration_seconds_bucket{le="1"}': '0+100x400',
  'aether_disk_sync_duration_seconds_bucket{le="3"}': '0+100x400',
  'aether_disk_sync_duration_seconds_bucket{le="+Inf"}': '0+100x400',
  'aether_clock_offset_seconds{member="n2"}': 1,
  'aether_clock_known{}': 1,
  'aether_backup_age_seconds{}': '80000+60x400',
  'aether_backup_failures_total{}': 3,
  'aether_backup_omissions{}': 0,
  'aether_backup_paused{}': 0,
  'aether_storage_failing{}': 0,
  'aether_remote_requests_total{repository="central",outcome="taken"}': '0+10x400',
  'aether_remote_requests_total{repository="central",outcome="failed"}': '0+1x400',
  'aether_job_consecutive_failures{name="scrub"}': '0x100 1x10 0x300',
  'aether_certificate_expiry_timestamp_seconds{certificate="tls_certificate"}': 20 * 86_400,
  'aether_service_up{service="files",member="n2"}': 1,
  'aether_service_load{service="messaging",blueprint="shop",figure="stored_bytes"}': 7 * GB,
  'aether_service_load{service="messaging",blueprint="shop",figure="quota_bytes"}': 10 * GB,
  'cache_fill_ratio{cache="shop/1"}': 0.7,
  'aether_blueprint_instances_desired{blueprint="shop",slice="web"}': 2,
  'aether_blueprint_instances_healthy{blueprint="shop",slice="web"}': '2x98 1x3 2x300',
  'aether_blueprint_rollout_seconds{blueprint="shop"}': '0x98 0+60x10 0x300',
  'aether_link_up{service="caching",from="n1",to="n2",address="n2:18080"}': '1x100 0 1x300',
  'aether_http_requests_total{method="GET",status="200"}': '0+100x400',
  'aether_http_requests_total{method="PUT",status="503"}': '0+1x400',
}

/** The fault, and the alerts that it has to raise, with one for each node where the count is 2. */
const FAULTS: [Series, Record<string, number>][] = [
  [{ 'aether_build_info{version="1"}': '1x60 stale' }, { AetherDown: 1 }],
  [{ 'aether_cluster_has_quorum{}': 0, 'aether_clock_known{}': 0 }, { AetherNoQuorum: 2 }],
  [
    {
      'aether_cluster_member_up{member="n2"}': 0,
      'aether_service_up{service="files",member="n2"}': 0,
    },
    { AetherMemberDown: 1 },
  ],
  [{ 'aether_cluster_member_duplicated{member="n2"}': 1 }, { AetherMemberCloned: 1 }],
  [{ 'aether_partitions_lacking_copies{copies="2"}': 9 }, { AetherCopiesMissing: 1 }],
  [
    { 'aether_chunks_lacking_copies{copies="0"}': 1 },
    { AetherCopiesMissing: 1, AetherDataUnreadable: 1 },
  ],
  [{ 'aether_chunks_damaged{}': 1 }, { AetherDataDamaged: 2 }],
  [{ 'aether_disk_free_bytes{}': GB / 4 }, { AetherDiskFull: 2, AetherDiskFillingUp: 2 }],
  [{ 'aether_disk_free_bytes{}': `${30 * GB}-10000000x400` }, { AetherDiskFillingUp: 2 }],
  [{ 'aether_disk_sync_duration_seconds_bucket{le="1"}': '0+90x400' }, { AetherDiskSlow: 2 }],
  [{ 'aether_cluster_member_disk_stalled{member="n2"}': 1 }, { AetherDiskStalled: 1 }],
  [{ 'aether_clock_offset_seconds{member="n2"}': -11 }, { AetherClockWrong: 1 }],
  [{ 'aether_clock_known{}': 0 }, { AetherClockUnknown: 2 }],
  [{ 'aether_backup_age_seconds{}': 'Inf+0x400' }, { AetherBackupOld: 1 }],
  [{ 'aether_backup_failures_total{}': '0x350 1x50' }, { AetherBackupFailing: 2 }],
  [{ 'aether_backup_omissions{}': 2 }, { AetherBackupIncomplete: 1 }],
  [{ 'aether_backup_paused{}': 1 }, { AetherBackupPaused: 1 }],
  [{ 'aether_storage_failing{}': 1 }, { AetherObjectStoreFailing: 2 }],
  [
    { 'aether_remote_requests_total{repository="central",outcome="taken"}': 10 },
    { AetherUpstreamFailing: 1 },
  ],
  [{ 'aether_job_consecutive_failures{name="scrub"}': 2 }, { AetherJobFailing: 2 }],
  [
    { 'aether_certificate_expiry_timestamp_seconds{certificate="tls_certificate"}': 10 * 86_400 },
    { AetherCertificateExpiring: 2 },
  ],
  [
    {
      'aether_route_certificate_state{host="a.test",state="overdue"}': 1,
      'aether_route_certificate_state{host="b.test",state="missing"}': 1,
      'aether_route_certificate_state{host="c.test",state="valid"}': 1,
      'aether_route_certificate_state{host="*.d.test",state="unmanaged"}': 1,
    },
    { AetherRouteCertificate: 2 },
  ],
  [
    { 'aether_token_expiry_timestamp_seconds{token="ci"}': 10 * 86_400 },
    { AetherTokenExpiring: 1 },
  ],
  [{ 'aether_service_up{service="files",member="n2"}': 0 }, { AetherServiceDown: 1 }],
  [
    { 'aether_blueprint_instances_healthy{blueprint="shop",slice="web"}': 0 },
    { AetherSliceUnhealthy: 1 },
  ],
  [
    {
      'aether_blueprint_instances_healthy{blueprint="shop",slice="web"}': '2 2 1 '
        .repeat(130)
        .trim(),
    },
    { AetherSliceUnhealthy: 1 },
  ],
  [
    { 'aether_service_load{service="messaging",blueprint="shop",figure="stored_bytes"}': 9 * GB },
    { AetherMessagingQuota: 1 },
  ],
  [{ 'cache_fill_ratio{cache="shop/1"}': 0.9 }, { AetherCacheFillingUp: 1 }],
  [{ 'aether_blueprint_rollout_seconds{blueprint="shop"}': '0+60x400' }, { AetherRolloutSlow: 1 }],
  [
    { 'aether_link_up{service="caching",from="n1",to="n2",address="n2:18080"}': 0 },
    { AetherLinkFailing: 1 },
  ],
  [
    { 'aether_http_requests_total{method="PUT",status="503"}': '0+10x400' },
    { AetherRequestsFailing: 1 },
  ],
]

test('every alert has a fault that raises it', () => {
  const raised = new Set(FAULTS.flatMap(([, alerts]) => Object.keys(alerts)))
  expect([...raised].sort()).toEqual(ALERTS.map(({ name }) => name).sort())
})

describe.skipIf(lacks('promtool'))('promtool', () => {
  test('finds no alert in a healthy cluster, in which a node restarts', () => {
    expectAlerts({}, {})
  })

  test.each(FAULTS)('finds that %j raises %j and no other', expectAlerts)

  test('accepts the rules, and the queries of the dashboard', () => {
    const rules = DASHBOARD_QUERIES.map((query, at) => ({
      record: `query_${at}`,
      expr: query.replaceAll('$__rate_interval', '5m'),
    }))
    promtool('check', 'rules', RULES_FILE, written({ groups: [{ name: 'dashboard', rules }] }))
  })
})

/** Compares all alerts that have fired at any time in six hours. */
function expectAlerts(fault: Series, alerts: Record<string, number>): void {
  const series = Object.entries({ ...HEALTHY, ...fault }).flatMap(([name, values]) =>
    ['n1', 'n2'].map((node) => ({
      series: name.replace('{', `{job="aether",instance="${node}",pod="${node}",`),
      values: typeof values === 'number' ? `${values}+0x400` : values,
    })),
  )
  const check = {
    expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[6h]))',
    eval_time: '6h',
    exp_samples: Object.entries(alerts).map(([name, value]) => ({
      labels: `{alertname="${name}"}`,
      value,
    })),
  }
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: [check] }]
  promtool('test', 'rules', written({ rule_files: [RULES_FILE], evaluation_interval: '5m', tests }))
}

function promtool(...args: string[]): void {
  const { status, stdout, stderr } = spawnSync('promtool', args, { encoding: 'utf8' })
  expect(status, stdout + stderr).toBe(0)
}

/** JSON is YAML too. */
function written(content: object): string {
  const file = join(temporaryDirectory(), 'input.yaml')
  writeFileSync(file, JSON.stringify(content))
  return file
}
