import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { nextAllowedVersion } from '../../../../src/maven/advisories/osv/advisory-policy.ts'
import { AdvisorySet } from '../../../../src/maven/advisories/osv/advisory-set.ts'
import { cvssScore } from '../../../../src/maven/advisories/osv/cvss.ts'
import { Dismissals } from '../../../../src/maven/advisories/osv/dismissals.ts'
import { checkEffect } from '../../../../src/maven/advisories/osv/exemption-admin.ts'
import { Matcher } from '../../../../src/maven/advisories/osv/matcher.ts'
import { advisoryOf, parseOsvRecord } from '../../../../src/maven/advisories/osv/osv-record.ts'
import { affected, LOG4J, LOG4SHELL, record } from './osv.ts'

function matcherOf(records, dismissals = [], nowMs = 0) {
  const set = new AdvisorySet()
  for (const each of records) {
    const advisory = advisoryOf(parseOsvRecord(each))
    // As it comes out of the index.
    if (advisory !== undefined) set.add(JSON.parse(JSON.stringify(advisory)))
  }
  const status = { records: records.length, newestMs: 0 }
  return new Matcher({ set, status, dismissals: new Dismissals(dismissals), nowMs: () => nowMs })
}

function gav(text) {
  const [groupId, artifactId, version] = text.split(':')
  return { groupId, artifactId, version }
}

/** Those of the versions of `g:a` that an advisory with these entries affects. */
function hit(entries, versions) {
  const matcher = matcherOf([record('X-1', 'HIGH', entries)])
  return versions
    .split(' ')
    .filter((it) => matcher.findings([gav(`g:a:${it}`)]).length > 0)
    .join(' ')
}

const ranged = (...events) => [affected('g:a', ...events)]

test.each([
  ['a fix is not affected', ['introduced 1.0', 'fixed 1.10'], '0.9 1.0 1.9 1.10', '1.0 1.9'],
  ['last_affected is', ['introduced 1', 'last_affected 2'], '1 2.0 2.0.1', '1 2.0'],
  ['0 is below every version', ['introduced 0', 'fixed 24.1.1'], 'r03 0-alpha 25', 'r03 0-alpha'],
  ['a range may have no end', ['introduced 2'], '1 2 999', '2 999'],
  [
    'qualifiers have their order',
    ['introduced 2.0-beta9', 'fixed 2.1'],
    '2.0-beta8 2.0-rc1 2.1-SNAPSHOT 2.1.Final',
    '2.0-rc1 2.1-SNAPSHOT',
  ],
  [
    'a build counts as its SNAPSHOT',
    ['introduced 0', 'fixed 2.1'],
    '2.1-20240102.030405-6',
    '2.1-20240102.030405-6',
  ],
  [
    'a rebuild still matches',
    ['introduced 2', 'fixed 2.15.0'],
    '2.14.1.redhat-00001',
    '2.14.1.redhat-00001',
  ],
  [
    'events come in any order',
    ['introduced 3', 'fixed 4', 'fixed 2', 'introduced 1'],
    '1 2 3 4',
    '1 3',
  ],
  [
    'a fix may be where the next begins',
    ['introduced 2', 'fixed 3', 'introduced 1', 'fixed 2'],
    '1 2 3',
    '1 2',
  ],
  ['a range may be one version', ['introduced 2', 'last_affected 2'], '1 2 3', '2'],
  ['a range may be empty', ['introduced 2', 'fixed 2'], '1 2 3', ''],
  ['the highest limit counts', ['introduced 1', 'limit 2', 'limit 3'], '1 2 3', '1 2'],
  ['a limit may be infinite', ['introduced 1', 'limit 2', 'limit *'], '1 3', '1 3'],
])('ranges: %s', (_, events, versions, expected) => {
  expect(hit(ranged(...events), versions)).toBe(expected)
})

test("agrees with the evaluation in OSV's specification for any events", async () => {
  const kind = fc.constantFrom('introduced', 'fixed', 'last_affected')
  const events = fc.uniqueArray(fc.tuple(kind, fc.nat(12)), { selector: ([, it]) => it })
  await fc.assert(
    fc.property(events, fc.integer({ min: 1, max: 13 }), (given, version) => {
      let isAffected = false
      for (const [name, at] of given.toSorted(([, a], [, b]) => a - b)) {
        if (name === 'introduced' && version >= at) isAffected = true
        if (name === 'fixed' && version >= at) isAffected = false
        if (name === 'last_affected' && version > at) isAffected = false
      }
      const found = hit(ranged(...given.map((event) => event.join(' '))), String(version))
      expect(found !== '').toBe(isAffected)
    }),
  )
})

test('a listed version counts outside the ranges, and without any', () => {
  const listed = { package: { ecosystem: 'Maven', name: 'g:a' }, versions: ['7.0', '1.5'] }
  expect(hit([listed], '1.5 1.6 7.0')).toBe('1.5 7.0')
  expect(hit([listed, ...ranged('introduced 1', 'fixed 2')], '1.6 2 7.0')).toBe('1.6 7.0')
})

test('each type of range has its order, and only Maven counts', () => {
  const [entry] = ranged('introduced 0', 'fixed 1.0.0')
  const typed = (type) => [{ ...entry, ranges: [{ ...entry.ranges[0], type }] }]
  const from = (ecosystem) => [{ ...entry, package: { ecosystem, name: 'g:a' } }]
  expect(hit(typed('SEMVER'), '0.9 1.0.0-dev 1.0.0')).toBe('0.9 1.0.0-dev')
  expect(hit(typed('ECOSYSTEM'), '0.9 1.0.0-dev')).toBe('0.9')
  expect(hit(typed('GIT'), '0.9')).toBe('')
  expect(hit(from('Maven:https://repo.example/'), '0.9')).toBe('0.9')
  expect(hit(from('npm'), '0.9')).toBe('')
})

test('a finding names the fix of its own line of releases', () => {
  const versions = ['2.0', '2.3.1', '2.11.0', '2.14.1'].map((it) => gav(`${LOG4J}:${it}`))
  const findings = matcherOf([LOG4SHELL]).findings(versions)
  expect(findings.map(({ fixedIn }) => fixedIn)).toEqual(['2.3.1', '2.12.2', '2.15.0'])
})

test('a refusal names a fix that is not refused itself', () => {
  const matcher = matcherOf([
    record('X-1', 'CRITICAL', ranged('introduced 1', 'fixed 2')),
    record('X-2', 'CRITICAL', ranged('introduced 2', 'fixed 3')),
    record('X-3', 'LOW', ranged('introduced 0')),
  ])
  expect(nextAllowedVersion(matcher, gav('g:a:1'), 'high')).toBe('3')
  expect(nextAllowedVersion(matcher, gav('g:a:1'), 'low')).toBeUndefined()
})

test('findings come worst first: malicious ones, then by rating or CVSS', () => {
  const all = ranged('introduced 0')
  const scored = (score) => ({ severity: [{ type: 'CVSS', score }] })
  const matcher = matcherOf([
    record('A-low', 'LOW', all),
    record('B-four', undefined, all, scored('CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H')),
    record('C-three', undefined, all, scored('CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H')),
    record('MAL-1', undefined, all),
  ])
  expect(matcher.findings([gav('g:a:1')]).map(({ advisory }) => advisory.severity)).toEqual([
    'malicious',
    'critical',
    'unrated',
    'low',
  ])
})

test.each([
  ['CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:C/C:H/I:H/A:H', 10],
  ['CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:N/I:N/A:H', 7.5],
  ['CVSS:3.0/AV:N/AC:L/PR:N/UI:R/S:C/C:L/I:L/A:N', 6.1],
  ['CVSS:3.1/AV:L/AC:L/PR:L/UI:N/S:U/C:L/I:N/A:N', 3.3],
  ['CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:N/I:N/A:N', 0],
  ['CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H/SC:N/SI:N/SA:N', 9.3],
  ['CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:N/VI:N/VA:H/SC:N/SI:N/SA:N/E:U', 8.7],
  ['CVSS:4.0/AV:N', undefined],
  ['CVSS:3.1/AV:constructor', undefined],
])('%s has the score %s', (vector, score) => {
  expect(cvssScore(vector)).toBe(score)
})

test('aliases lead to all records of a flaw, which make one finding', () => {
  const all = ranged('introduced 0')
  const matcher = matcherOf([
    record('A-1', 'LOW', all, { aliases: ['CVE-1'], related: ['C-1'] }),
    record('B-1', 'HIGH', all, { aliases: ['CVE-1'] }),
    record('C-1', 'LOW', all),
  ])
  expect(matcher.find('a-1').value.map(({ id }) => id)).toEqual(['A-1', 'B-1'])
  expect(matcher.findings([gav('g:a:1')]).map(({ advisory }) => advisory.id)).toEqual([
    'B-1',
    'C-1',
  ])
  expect(matcher.find('CVE-2').error.detail).toMatch(
    /Advisory CVE-2 was not found among the 3 loaded advisories/,
  )
})

test('a withdrawn advisory finds nothing, and says so', () => {
  const matcher = matcherOf([{ ...LOG4SHELL, withdrawn: '2024-01-01T00:00:00Z' }])
  expect(matcher.findings([gav(`${LOG4J}:2.14.1`)])).toEqual([])
  expect(matcher.find('CVE-2021-44228').error.detail).toMatch(/was withdrawn/)
})

test('a dismissal holds for its artifact until its end', () => {
  const isDismissed = (artifact, product, nowMs = 0) => {
    const dismissal = { advisory: 'CVE-2021-44228', artifact, timeMs: 0, untilMs: 100 }
    const matcher = matcherOf([LOG4SHELL], [dismissal], nowMs)
    return 'dismissal' in matcher.findings([gav(`${LOG4J}:2.14.1`)], gav(product))[0]
  }
  expect(isDismissed('c:shop', 'c:shop:1')).toBe(true)
  expect(isDismissed('c:shop', 'c:shop:1', 100)).toBe(false)
  expect(isDismissed('c:shop:1', 'c:shop:2')).toBe(false)
  expect(isDismissed('c:shop', 'c:other:1')).toBe(false)
  expect(isDismissed(`${LOG4J}:2.14.1`, 'c:other:1')).toBe(true)
})

test('an exemption warns of a malicious version only if the advisory is not dismissed', () => {
  const records = [record('MAL-1', undefined, ranged('introduced 0'))]
  const matcher = matcherOf(records, [
    { advisory: 'MAL-1', artifact: 'g:a:1', timeMs: 0, untilMs: 100 },
  ])
  expect(checkEffect(matcher, 'g:a:1')).toEqual([])
  expect(checkEffect(matcher, 'g:a:2')).toEqual(['g:a:2 is malicious and remains blocked.'])
})
