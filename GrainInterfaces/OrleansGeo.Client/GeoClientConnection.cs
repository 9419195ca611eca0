using OrleansGeo.Tables;

namespace OrleansGeo.Client;

/// <summary>Connects a <see cref="GeoClient"/> to a cluster over HTTP, without dependency injection.</summary>
public static class GeoClientConnection
{
    extension(GeoClient)
    {
        /// <summary>Creates a client of the node at this address. Dispose it to close its connections. Sends no request.</summary>
        /// <param name="address">The address, such as <c>http://localhost:7100</c>.</param>
        /// <param name="apiKey">The API key; null if the node needs none.</param>
        /// <exception cref="ArgumentException">The address is invalid.</exception>
        public static GeoClient Connect(string address, string? apiKey = null) =>
            GeoClient.Connect(new HttpGeoStoreOptions { Endpoints = { new(address) }, ApiKey = apiKey });

        /// <summary>Creates a client from a connection string. Dispose it to close its connections. Sends no request.</summary>
        /// <param name="connectionString"><c>Endpoints=https://a:7100,https://b:7100;Region=europe-west1;ApiKey=...</c></param>
        /// <exception cref="ArgumentException">The connection string is invalid.</exception>
        public static GeoClient FromConnectionString(string connectionString)
        {
            var nodes = new HttpGeoStoreOptions();
            GeoConnectionString.Parse(connectionString).CopyTo(nodes);
            return GeoClient.Connect(nodes);
        }

        /// <summary>Creates a client of the nodes at several addresses. Dispose it to close its connections. Sends no request.</summary>
        /// <param name="nodes">The addresses, the region of the client and the API key.</param>
        /// <param name="calls">The timeouts and retries of calls.</param>
        /// <exception cref="ArgumentException">The options are invalid.</exception>
        public static GeoClient Connect(HttpGeoStoreOptions nodes, GeoClientOptions? calls = null)
        {
            var store = new HttpGeoStore(nodes);
            return new(store, (calls ?? new()) with { Region = calls?.Region ?? nodes.Region }) { Connection = store };
        }
    }
}
