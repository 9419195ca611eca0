using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace OrleansGeo.BackupLocations;

/// <summary>The address of S3-compatible storage.</summary>
/// <param name="Endpoint">The server.</param>
/// <param name="Region">The region for which requests are signed.</param>
/// <param name="Bucket">The bucket, which must exist.</param>
/// <param name="Prefix">The beginning of all keys: empty, or ending in '/'.</param>
/// <param name="KeysFile">A file with the access key id, the secret key, and optionally a session token, one per line.</param>
public sealed record S3Address(Uri Endpoint, string Region, string Bucket, string Prefix, string KeysFile);

/// <summary>
/// Stores backups in S3-compatible storage. It calls only the endpoint of its address, with the keys of its file. The file is read for each
/// request, so keys can be replaced while the node runs.
/// </summary>
public sealed class S3Location(S3Address address) : IBackupLocation
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);
    private readonly Connections _connections = new(address.Endpoint);
    private readonly BackgroundWork _background = new();

    public Task WriteAsync(string path, ArraySegment<byte> content) => CallAsync(async (client, cancellation) =>
    {
        using var body = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false);
        return await client.PutObjectAsync(
            new() { BucketName = address.Bucket, Key = address.Prefix + path, InputStream = body, UseChunkEncoding = false }, cancellation);
    });

    public Task<byte[]?> ReadAsync(string path) => CallAsync(async (client, cancellation) =>
    {
        try
        {
            using var response = await client.GetObjectAsync(address.Bucket, address.Prefix + path, cancellation);
            // Without a length in the answer, the buffer must grow.
            using var content = new MemoryStream((int)Math.Clamp(response.ContentLength, 0, IBackupLocation.FileBytesMax));
            var piece = new byte[64 << 10];
            while (content.Length < IBackupLocation.FileBytesMax
                && await response.ResponseStream.ReadAsync(piece, cancellation) is > 0 and var read)
            {
                content.Write(piece, 0, (int)Math.Min(read, IBackupLocation.FileBytesMax - content.Length));
            }

            return content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
        }
        catch (AmazonS3Exception missing) when (missing.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    });

    public Task<IReadOnlyList<string>> ListAsync(string folder) => CallAsync<IReadOnlyList<string>>(async (client, cancellation) =>
    {
        var prefix = folder.Length == 0 ? address.Prefix : $"{address.Prefix}{folder}/";
        var request = new ListObjectsV2Request { BucketName = address.Bucket, Prefix = prefix, Delimiter = "/" };
        var keys = new List<string>();
        await foreach (var page in client.Paginators.ListObjectsV2(request).Responses.WithCancellation(cancellation))
        {
            keys.AddRange(page.CommonPrefixes ?? []);
            keys.AddRange((page.S3Objects ?? []).Select(static found => found.Key));
        }

        return [.. keys.Select(key => key[prefix.Length..].TrimEnd('/')).Where(static name => name.Length > 0)];
    });

    public Task DeleteAsync(string path) =>
        CallAsync((client, cancellation) => client.DeleteObjectAsync(address.Bucket, address.Prefix + path, cancellation));

    public Task<T> ComputeAsync<T>(Func<T> work) => _background.RunAsync(work);

    public void Yield() => Thread.Yield();

    private Task<T> CallAsync<T>(Func<AmazonS3Client, CancellationToken, Task<T>> call) => Task.Run(async () =>
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            using var client = new AmazonS3Client(await ReadKeysAsync(timeout.Token), Configure());
            return await call(client, timeout.Token);
        }
        catch (AmazonServiceException refused) when (refused.StatusCode >= HttpStatusCode.MultipleChoices)
        {
            // The message of the server is left out, because it can repeat parts of the credentials.
            var isPermanent = refused.StatusCode is < HttpStatusCode.InternalServerError
                    and not (HttpStatusCode.RequestTimeout or HttpStatusCode.Conflict or HttpStatusCode.TooManyRequests)
                && refused.ErrorCode is not ("RequestTimeout" or "ExpiredToken");
            throw new BackupLocationException($"the storage answered {(int)refused.StatusCode} {refused.ErrorCode}", isPermanent);
        }
        catch (Exception failure) when (failure is not BackupLocationException)
        {
            var reason = timeout.IsCancellationRequested ? $"no answer in {s_timeout.TotalSeconds} seconds" : failure.Message;
            throw new BackupLocationException($"the storage cannot be called: {reason}", isPermanent: false);
        }
    });

    private async Task<AWSCredentials> ReadKeysAsync(CancellationToken cancellation)
    {
        var text = File.Exists(address.KeysFile) ? await File.ReadAllTextAsync(address.KeysFile, cancellation) : string.Empty;
        return text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) switch
        {
            [var id, var secret] => new BasicAWSCredentials(id, secret),
            [var id, var secret, var token] => new SessionAWSCredentials(id, secret, token),
            _ => throw new BackupLocationException(
                $"{address.KeysFile} must be a file with two lines: the access key id and the secret key", isPermanent: true),
        };
    }

    // The operation repeats what fails. Many compatible servers lack the newer checksums; the signature covers the content already.
    private AmazonS3Config Configure() => new()
    {
        ServiceURL = address.Endpoint.AbsoluteUri,
        AuthenticationRegion = address.Region,
        DefaultConfigurationMode = DefaultConfigurationMode.Standard,
        ForcePathStyle = true,
        MaxErrorRetry = 0,
        RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
        ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        HttpClientFactory = _connections,
    };

    // Gives all clients of a location the same connections.
    private sealed class Connections(Uri endpoint) : HttpClientFactory
    {
        private readonly Lazy<HttpClient> _http = new(() => new(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = !endpoint.IsLoopback,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        }));

        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => _http.Value;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
