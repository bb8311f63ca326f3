// Common operations of kafkajs and @platformatic/kafka users: main.js HOST:PORT [REGEX].
import { run } from './check.js'
import './with-kafkajs.js'
import './with-kafkajs-admin.js'
import './with-platformatic.js'

await run()
