import { expect, test } from 'vitest'
import { isPublicEverywhere, organisationOf } from '../../../src/maven/model/organisation.ts'

test.each([
  ['com.acme.shop.api', 'com.acme'],
  ['uk.co.acme.shop', 'uk.co.acme'],
  ['jp.ne.acme.shop', 'jp.ne.acme'],
  ['cloud.acme.shop', 'cloud.acme'],
  ['io.github.alice.tools', 'io.github.alice'],
  ['org.bitbucket.bob', 'org.bitbucket.bob'],
  ['org.apache.kafka.streams', 'org.apache.kafka'],
  ['fr.gouv.culture.shop', 'fr.gouv.culture'],
  ['technology.acme.shop', 'technology.acme'],
  ['us.ca.k12.acme.shop', 'us.ca.k12.acme'],
  ['Fr.Gouv.Culture.Shop', 'Fr.Gouv.Culture'],
  ['javax.mail.glassfish', 'javax.mail'],
  ['acme.shop', 'acme'],
  ['commons-io', 'commons-io'],
])('%s belongs to %s', (groupId, organisation) => {
  expect(organisationOf(groupId)).toBe(organisation)
})

test('large publishers and mere prefixes are public on every server', () => {
  const everywhere = [
    'org.apache.kafka',
    'com.ibm',
    'javax.mail',
    'com',
    'io.github',
    'uk.co',
    'fr.gouv',
  ]
  const others = ['com.ibmx', 'io.github.alice', 'uk.co.acme', 'acme']
  expect([...everywhere, ...others].filter(isPublicEverywhere)).toEqual(everywhere)
})
