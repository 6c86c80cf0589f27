import { Card, Page } from '../components/page.tsx'
import { BuildSetup } from './build-setup.tsx'

export function Home() {
  return (
    <Page title="Home">
      <Card title="Use it in your builds">
        <BuildSetup />
      </Card>
    </Page>
  )
}
