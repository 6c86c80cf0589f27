import type { listClaims, shareClaim, unshareClaim } from '../../../api-types/claims.ts'
import { ConfirmButton } from '../../admin/components/confirm-button.tsx'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { type FormValues, Select } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { useRepositories } from '../repositories.tsx'

/**
 * Explains that `group:artifact` is claimed, and therefore not fetched from upstreams, and lets
 * administrators share the claim. Renders nothing for an unclaimed artifact.
 */
export function ClaimCard({ name }: { readonly name: string }) {
  const mayShare = useSession().may('administer')
  const { value: repositories = [] } = useRepositories()
  const { value, reload } = useLoad(
    (signal) => callRepository<typeof listClaims>('claims', { target: name }, signal),
    [name],
  )
  const claims = value?.claims ?? []
  const claim = claims.find(({ isClaimed }) => isClaimed)
  if (claim === undefined) return null
  const sharedUpstreams = [...new Set(claims.flatMap(({ sharedWith }) => sharedWith))]
  const proxies = repositories.filter(
    (repository) => repository.type === 'proxy' && !sharedUpstreams.includes(repository.name),
  )
  // Without Central's answer, the library's parent and siblings are probably hidden too.
  const wider = claim.check === 'unanswered' ? claim.organisation?.name : undefined
  const share = ({ text }: FormValues) =>
    callRepository<typeof shareClaim>('share-claim', {
      target: wider === undefined ? name : text('target'),
      upstream: text('upstream'),
    }).then(reload)
  const unshare = (target: string, upstream: string) =>
    callRepository<typeof unshareClaim>('unshare-claim', { target, upstream }).then(reload)
  const shareButton = (
    <DialogButton
      text="Allow upstream versions"
      title={`Allow upstream versions of ${name}?`}
      submit="Allow"
      onSubmit={share}
    >
      <p>
        This lifts the protection from dependency confusion. Anyone who can publish under this name
        on the upstream can then supply versions to your builds.{' '}
      </p>
      <p>
        Afterwards, run Maven with <code>-U</code>, because Maven caches failed lookups.
      </p>
      {wider !== undefined && (
        <Select name="target" label="Names to allow" options={[name, wider]} value={name} />
      )}
      <Select
        name="upstream"
        label="Proxy repository"
        options={proxies.map((proxy) => proxy.name)}
        value={claim.hides[0]}
      />
    </DialogButton>
  )
  return (
    <Card title="Upstreams" actions={mayShare && proxies.length > 0 && shareButton}>
      <p>
        {claim.target} is claimed because it was deployed to this server. By default, Aether does
        not fetch claimed artifacts from upstreams.{' '}
        {sharedUpstreams.length > 0
          ? `Downloads from ${sharedUpstreams.join(', ')} are allowed.`
          : 'If this is a third-party library, an administrator can also allow downloads from an upstream.'}
      </p>
      {mayShare &&
        claims.flatMap(({ target, sharedWith }) =>
          sharedWith.map((upstream) => (
            <div key={`${target} ${upstream}`} class="row anywhere">
              {target} may come from {upstream}{' '}
              <ConfirmButton
                verb="Disallow"
                subject={`${target} from ${upstream}`}
                onConfirm={() => unshare(target, upstream)}
              >
                Builds that request an already cached version can still download that version,
                unless you block it.
              </ConfirmButton>
            </div>
          )),
        )}
    </Card>
  )
}
