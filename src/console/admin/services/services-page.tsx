import { Link } from 'wouter-preact'
import type { installService, Service } from '../../../api-types/services.ts'
import { call } from '../../api/client.ts'
import { useAction } from '../../api/use-action.ts'
import { Button } from '../../components/button.tsx'
import { Loaded, ProblemNotice } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'
import {
  ServiceChange,
  ServiceOutages,
  ServiceState,
  UpgradeButton,
  useServices,
} from './service-state.tsx'

export function ServicesPage() {
  const listing = useServices()
  const install = useAction(async (name: string) => {
    await call<typeof installService>('POST', '/services', { body: { name } })
    toast(`Installed ${name}. It starts when a blueprint requires it.`)
    listing.reload()
  })
  const actions: Column<Service> = {
    title: 'Actions',
    kind: 'actions',
    cell: (service) => <UpgradeButton service={service} onChange={listing.reload} />,
  }
  return (
    <Page
      title="Services"
      description="Services that applications can use. A service runs on every node as long as a blueprint lists it under “requires”."
    >
      <Loaded from={listing}>
        {({ services, installable = [] }) => (
          <>
            {services.map((service) => (
              <ServiceOutages key={service.name} service={service} />
            ))}
            {services.map((service) => (
              <ServiceChange key={service.name} service={service} />
            ))}
            <Card>
              <Table
                label="Services"
                columns={[...COLUMNS, actions]}
                rows={services}
                keyOf={({ name }) => name}
              />
            </Card>
            <Card title="Install a service">
              <ProblemNotice problem={install.problem} />
              {installable.length > 0 && (
                <div class="row">
                  {installable.map((name) => (
                    <Button
                      key={name}
                      icon="plus"
                      label={`Install ${name}`}
                      isBusy={install.isBusy}
                      onClick={() => install.run(name)}
                    >
                      {name}
                    </Button>
                  ))}
                </div>
              )}
              <p class="faint">
                To install your own service: <code>aether infra install my-service.jar</code>
              </p>
            </Card>
          </>
        )}
      </Loaded>
    </Page>
  )
}

const COLUMNS: readonly Column<Service>[] = [
  {
    title: 'Name',
    cell: ({ name }) => (
      <Link class="nowrap" href={href`/services/${name}`}>
        {name}
      </Link>
    ),
  },
  { title: 'State', cell: (service) => <ServiceState service={service} /> },
  { title: 'Version', cell: ({ version }) => version },
  { title: 'Description', isOptional: true, cell: ({ description }) => description },
]
