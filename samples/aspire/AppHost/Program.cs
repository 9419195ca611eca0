using Microsoft.Extensions.Configuration;
using OrleansGeo.Aspire;

// OrleansGeo, and the application of samples/walks on it. Everything listens on loopback; run.sh describes the ports.
var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = args, AllowUnsecuredTransport = true });
var port = builder.Configuration.GetValue("port", 7800);
builder.Configuration["ASPNETCORE_URLS"] = $"http://localhost:{port}"; // The address of Aspire's dashboard.
builder.Configuration["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = "http://localhost:0";
builder.Configuration["ASPIRE_RESOURCE_SERVICE_ENDPOINT_URL"] = "http://localhost:0";
builder.Configuration["DcpPublisher:WaitForResourceCleanup"] = "true"; // End only when all programs have ended.

var geo = builder.AddOrleansGeo("geo", database: "walks", port: port + 1);
geo.AddSqlConnection("sql").OnResourceReady(static async (sql, _, cancellation) =>
    Console.WriteLine($"For Npgsql: {await sql.ConnectionStringExpression.GetValueAsync(cancellation)}"));
builder.AddProject<Projects.OrleansGeo_Samples_Walks>("walks")
    .WithReference(geo)
    .WaitFor(geo)
    .WithHttpEndpoint(port + 2, isProxied: false)
    .WithEndpoint(scheme: "tcp", name: "silo", env: "Orleans__Endpoints__SiloPort", isProxied: false, port: port + 3)
    .WithEnvironment("Orleans__Endpoints__AdvertisedIPAddress", "127.0.0.1")
    .WithEnvironment("Orleans__Endpoints__GatewayPort", "0");

await builder.Build().RunAsync();
