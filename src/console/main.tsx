/** The entry of the web console, which runs in the browser. */
import { render } from 'preact'
import { App } from './shell/app.tsx'

render(<App />, document.body)
