/** Browser entry point of the web console. */
import { render } from 'preact'
import './shared-chunk.ts'
import { App } from './shell/app.tsx'

render(<App />, document.body)
