import GatewayTesting
import HTTPServer
import Jute
import Routes
import TestSupport

@testable import APITypes

func query(_ text: String) throws -> Query { try Query(slice(text)) }

func headers(_ pairs: (name: String, value: String)...) -> HTTPHeaders { HTTPHeaders(pairs) }
