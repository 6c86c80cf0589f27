import { Link } from 'wouter-preact'
import type { Service } from '../../../api-types/services.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import type { PageProps } from '../../page-route.ts'
import { loadPanels, PanelCard } from './panel-card.tsx'
import {
  ServiceChange,
  ServiceOutages,
  ServiceState,
  UpgradeButton,
  useServices,
} from './service-state.tsx'

export function ServicePage({ params: { name } }: PageProps<'name'>) {
  const listing = useServices()
  const service = listing.value?.services.find((candidate) => candidate.name === name)
  return (
    <Page
      title={name}
      crumbs={[{ label: 'Services', href: '/services' }]}
      description={service?.description}
      status={
        service && (
          <>
            <Badge>{service.version}</Badge>
            <ServiceState service={service} />
          </>
        )
      }
      actions={service && <UpgradeButton service={service} onChange={listing.reload} />}
    >
      <Loaded from={listing}>
        {() =>
          service === undefined ? (
            <Empty title={`The service ${name} is not installed`}>
              <Link href="/services">See all services.</Link>
            </Empty>
          ) : (
            <>
              <ServiceOutages service={service} />
              <ServiceChange service={service} />
              {service.state === 'AVAILABLE' ? (
                <NotRunning name={name} />
              ) : (
                <Panels service={service} />
              )}
            </>
          )
        }
      </Loaded>
    </Page>
  )
}

function NotRunning({ name }: { readonly name: string }) {
  return (
    <Card>
      <Empty title="This service is not running">
        It starts when a <Link href="/applications">blueprint</Link> has{' '}
        <code>requires = ["{name}"]</code>.
      </Empty>
    </Card>
  )
}

function Panels({ service: { name, version, isInside } }: { readonly service: Service }) {
  const loading = useLoad((signal) => loadPanels(name, signal), [name, version])
  const emptyState = isInside ? (
    <Empty title="This service runs inside each node's own process">
      Manage it under <Link href="/repositories">Repositories</Link>.
    </Empty>
  ) : (
    <Empty title="This service has no panels">
      Panels are console views that a service declares in <code>service.toml</code>. To manage the
      service from the command line, list its admin methods:{' '}
      <code>aether admin {shellWord(name)}</code>
    </Empty>
  )
  return (
    <Loaded from={loading}>
      {(panels) =>
        panels.length === 0 ? (
          <Card>{emptyState}</Card>
        ) : (
          panels.map((props) => <PanelCard key={props.panel.title} {...props} />)
        )
      }
    </Loaded>
  )
}
