using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Hosting;
using OrleansGeo.Api.Access;
using OrleansGeo.Grains;
using OrleansGeo.Security;
using OrleansGeo.Tests.Deployment.Certificates;
using OrleansGeo.Tests.Orleans.Samples;

namespace OrleansGeo.Tests.Orleans;

/// <summary>A node in a user's own silo with API keys and certificates.</summary>
public sealed class SecuredNodeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-secured-");
    private readonly TestAuthority _authority = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Folder => _folder.FullName;

    public void Dispose()
    {
        _folder.Delete(recursive: true);
        _authority.Dispose();
    }

    [Fact]
    public async Task REST_and_own_endpoints_need_a_key_over_HTTPS()
    {
        _authority.IssueTo(new($"{Folder}/silo.crt", $"{Folder}/silo.key", null), "n1");
        _authority.IssueTo(new($"{Folder}/rest.crt", $"{Folder}/rest.key", null), "localhost", CertificateUses.Server);
        File.Copy(_authority.Path, $"{Folder}/authority.crt");
        var (key, text) = ApiKey.New("reader", [new(Right.Read, null)]);
        ApiKeyFile.Add($"{Folder}/keys", key);

        var port = FreePorts.Next();
        await using var app = Build(port);
        await app.StartAsync(Cancellation);
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, shown, _, _) => shown?.Subject == "CN=localhost";
        using var client = new HttpClient(handler) { BaseAddress = new($"https://localhost:{port}") };
        Assert.Equal("401 401 200", await StatusesAsync());
        client.DefaultRequestHeaders.Authorization = new("Bearer", text);
        Assert.Equal("200 200 200", await StatusesAsync());
        await app.StopAsync(Cancellation);

        async Task<string> StatusesAsync() =>
            $"{await StatusAsync("/v1/cluster")} {await StatusAsync("/carts")} {await StatusAsync("/")}";

        async Task<int> StatusAsync(string path)
        {
            using var answer = await client.GetAsync(new Uri(path, UriKind.Relative), Cancellation);
            return (int)answer.StatusCode;
        }
    }

    private WebApplication Build(int port)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(FreePorts.Next(), FreePorts.Next());
            silo.AddGeoNode(node =>
            {
                (node.Name, node.Region, node.Zone, node.Data) = ("n1", "r1", "r1-a", $"{Folder}/data");
                node.FirstStart = true;
            });
            SecuredNode.Configure(builder, silo, Folder, (IPAddress.Loopback, port));
        });
        var app = builder.Build();
        SecuredNode.Map(app);
        return app;
    }
}
