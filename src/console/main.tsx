/** Browser entry point of the web console. */
import { render } from 'preact'
import { App } from './shell/app.tsx'

render(<App />, document.body)
