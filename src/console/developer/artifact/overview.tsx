import { Link } from 'wouter-preact'
import type { Deployment } from '../../../api-types/catalog.ts'
import { useSession } from '../../api/session.ts'
import { Snippets } from '../../components/code.tsx'
import { Badge, Notice } from '../../components/feedback.tsx'
import { Card, Facts } from '../../components/page.tsx'
import { Time } from '../../components/time.tsx'
import { href, useQueryParameter } from '../../location.ts'
import { artifactHref, coordinatesHref } from '../links.ts'
import { BlockedBadge } from '../marks.tsx'
import { dependencySnippets } from './dependency-snippets.ts'
import { Downloads } from './downloads.tsx'
import { Files } from './files.tsx'
import type { ShownArtifact } from './shown-artifact.ts'
import { VersionBadge } from './version-badge.tsx'
import { originOf } from './versions.tsx'

type Props = { readonly shown: ShownArtifact }

export function Overview({ shown }: Props) {
  const { artifact, version, isOneVersion } = shown
  return (
    <div class="split">
      <div class="stack">
        {version.isOutsidePublic && <OutsidePublic repository={version.repositories[0] ?? ''} />}
        <Card>
          <Snippets
            label="Build tool"
            snippets={dependencySnippets({ ...version, pom: shown.pom })}
          />
        </Card>
        <Files version={version} />
        <Downloads artifact={isOneVersion ? `${shown.name}:${version.version}` : shown.name} />
      </div>
      <div class="stack">
        <About shown={shown} />
        <Deployments deployments={(isOneVersion ? version : artifact).deployments} />
        <NewestVersions shown={shown} />
        {artifact.hasBadge && <VersionBadge artifact={artifact} />}
      </div>
    </div>
  )
}

function OutsidePublic({ repository }: { readonly repository: string }) {
  const url = useSession().publicUrl + href`/repository/${repository}`
  return (
    <Notice tone="warning">
      Builds with the standard settings do not find this version, because {repository} is not in the
      group public. An administrator can add it there, or your build can declare the repository{' '}
      <code class="breakable">{url}</code>.
    </Notice>
  )
}

export function About({
  shown: { version, pom },
  title = 'About',
}: Props & { readonly title?: string }) {
  const isFetched = version.upstream !== undefined
  const licences = pom.licenses.map(({ name, spdx = name, url }) => (
    <div key={name}>
      {url === undefined ? spdx : <ExternalLink url={url} text={spdx} />}
      {pom.inherited?.includes('licenses') && <span class="faint"> (inherited)</span>}
    </div>
  ))
  return (
    <Card title={title}>
      <Facts
        facts={{
          Name: pom.name === version.artifactId ? undefined : pom.name,
          Licence: licences.length === 0 ? <span class="faint">none declared</span> : licences,
          [isFetched ? 'Fetched' : 'Deployed']: <Time ms={version.timeMs} />,
          [isFetched ? 'From' : 'By']: originOf(version),
          Repository: version.repositories.join(', '),
          Packaging: pom.packaging ?? version.packaging,
          Parent: pom.parent && <Link href={coordinatesHref(pom.parent)}>{pom.parent}</Link>,
          Website: pom.url && <ExternalLink url={pom.url} />,
          Code: pom.scmUrl && <ExternalLink url={pom.scmUrl} />,
        }}
      />
    </Card>
  )
}

/** Renders a link taken from a POM. The node returns only `http:` and `https:` URLs. */
function ExternalLink({ url, text }: { readonly url: string; readonly text?: string }) {
  return (
    <a href={url} target="_blank" rel="noreferrer nofollow">
      {text ?? url.replace(/^https:\/\//, '')}
    </a>
  )
}

function Deployments({ deployments }: { readonly deployments: readonly Deployment[] }) {
  const { may } = useSession()
  if (deployments.length === 0) return null
  return (
    <Card title="Runs in">
      <ul class="pairs">
        {deployments.map(({ kind, name, slice, version }) => (
          <li key={`${kind} ${name} ${slice} ${version}`}>
            <span>
              {kind === 'blueprint' && may('administer') ? (
                <Link href={href`/applications/${name}`}>{name}</Link>
              ) : (
                name
              )}{' '}
              <span class="faint">{captionOf({ kind, name, slice })}</span>
            </span>
            <Badge>{version}</Badge>
          </li>
        ))}
      </ul>
    </Card>
  )
}

function captionOf({ kind, name, slice }: Pick<Deployment, 'kind' | 'name' | 'slice'>) {
  if (kind === 'service') return 'service'
  return slice === name ? undefined : slice
}

function NewestVersions({ shown: { artifact } }: Props) {
  const [repository] = useQueryParameter('repository')
  const allVersionsLink = (
    <Link href={`${artifactHref(artifact)}?tab=versions`}>
      {artifact.isProxied ? 'All versions' : `All ${artifact.total}`}
    </Link>
  )
  return (
    <Card
      title={artifact.isProxied ? 'Cached versions' : 'Versions'}
      actions={artifact.total > artifact.versions.length && allVersionsLink}
    >
      <ul class="pairs">
        {artifact.versions.map(({ version, timeMs, blocked }) => (
          <li key={version}>
            <span>
              <Link href={artifactHref(artifact, version, repository)}>{version}</Link>{' '}
              <BlockedBadge blocked={blocked} />
            </span>
            <span class="faint">
              <Time ms={timeMs} />
            </span>
          </li>
        ))}
      </ul>
    </Card>
  )
}
