using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>The answer to a request; its status is 0 if the connection failed.</summary>
internal sealed record LabAnswer(int Status, string Body)
{
    public bool IsOk => Status is >= 200 and < 300;

    public JsonNode Json => JsonNode.Parse(Body)!;

    public override string ToString() => $"{Status} {Body}";
}

/// <summary>A caller of REST that reaches the cluster's host name at a Service, and trusts only the cluster's authority.</summary>
internal sealed class LabClient : IDisposable
{
    /// <summary>The host name of the cluster.</summary>
    public const string Host = "geo.example";

    private readonly HttpClient _http;

    public LabClient(IPEndPoint service, string key, string authority)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem(authority);
        _http = new(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { CertificateChainPolicy = trust },
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(service, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        })
        {
            BaseAddress = new($"https://{Host}:{service.Port}"),
            DefaultRequestHeaders = { { "Authorization", $"Bearer {key}" }, { "Geo-Timeout-Ms", "30000" } },
        };
    }

    public Task<LabAnswer> GetAsync(string path) => SendAsync(HttpMethod.Get, path);

    /// <summary>Sends a request once.</summary>
    public async Task<LabAnswer> SendAsync(HttpMethod method, string path, string? json = null, string? idempotencyKey = null)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        if (idempotencyKey is not null)
        {
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        }

        try
        {
            using var answer = await _http.SendAsync(request);
            return new((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException failure)
        {
            return new(0, failure.GetBaseException().Message);
        }
    }

    public void Dispose() => _http.Dispose();
}
