import type { listServices, Service, upgradeService } from '../../../api-types/services.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Notice } from '../../components/feedback.tsx'
import { StateBadge } from '../components/state-badge.tsx'
import { REGULARLY } from '../refresh.ts'

export function useServices() {
  return useLoad(
    (signal) => call<typeof listServices>('GET', '/services', { signal }),
    [],
    REGULARLY,
  )
}

/** Shows a service's state. An active service that is unavailable on some nodes is `degraded`. */
export function ServiceState({ service: { state, outages } }: { readonly service: Service }) {
  return <StateBadge state={state === 'ACTIVE' && outages ? 'degraded' : state} />
}

export function ServiceOutages({ service: { name, outages = [] } }: { readonly service: Service }) {
  return (
    <>
      {outages.map(({ node, reason, error }) => (
        <Notice key={node} tone="warning">
          <strong>
            {name} is unavailable on {node}:
          </strong>{' '}
          {reason}. {error && <code>{error}</code>}
        </Notice>
      ))}
    </>
  )
}

/** Shows a version change that is in progress or has failed. */
export function ServiceChange({ service: { name, next, failure } }: { readonly service: Service }) {
  return (
    <>
      {failure && (
        <Notice tone="bad">
          <strong>
            {name} {failure.version} failed on {failure.node}:
          </strong>{' '}
          {failure.reason}
        </Notice>
      )}
      {next && (
        <Notice>
          {name} is changing to {next.version}
          {next.nodes.length > 0 && `, so far on ${next.nodes.join(', ')}`}.
        </Notice>
      )}
    </>
  )
}

type UpgradeProps = { readonly service: Service; readonly onChange: () => void }

/**
 * Offers an upgrade if a newer version exists and no change is in progress. Services that run in
 * the node's own process get no button, since their upgrade requires node restarts.
 */
export function UpgradeButton({
  service: { name, newer, next, isInside },
  onChange,
}: UpgradeProps) {
  if (newer === undefined || next !== undefined || isInside) return null
  const upgrade = () =>
    call<typeof upgradeService>('PUT', '/services/{name}', {
      params: { name },
      body: { version: newer },
    }).then(onChange)
  return (
    <DialogButton
      text={`Upgrade to ${newer}`}
      title={`Upgrade ${name} to ${newer}?`}
      submit="Upgrade"
      onSubmit={upgrade}
    >
      <p>The service is upgraded one node at a time. The upgrade stops if it fails on any node.</p>
    </DialogButton>
  )
}
