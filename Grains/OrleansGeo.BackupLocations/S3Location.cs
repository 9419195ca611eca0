using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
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
internal sealed record S3Address(Uri Endpoint, string Region, string Bucket, string Prefix, string KeysFile);

/// <summary>
/// Stores backups in S3-compatible storage. It calls only the endpoint of its address, with the keys of its file. The file is read for each
/// request, so keys can be replaced while the node runs.
/// </summary>
internal sealed class S3Location(S3Address address, TimeProvider time) : IBackupLocation
{
    private const int PieceBytes = 64 << 10;
    private readonly Connections _connections = new(address.Endpoint);
    private readonly BackgroundWork _background = new();
    private readonly SilenceLimits _limits = new(time);

    [SuppressMessage("Security", "CA5351", Justification = "Buckets with Object Lock require this checksum. It protects no secret.")]
    public Task WriteAsync(string path, ArraySegment<byte> content) => CallAsync(_limits.OfFile(content.Count), async call =>
    {
        using var body = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false);
        var request = new PutObjectRequest
        {
            BucketName = address.Bucket,
            Key = address.Prefix + path,
            InputStream = body,
            UseChunkEncoding = false,
            MD5Digest = Convert.ToBase64String(MD5.HashData(content)),
        };
        request.StreamTransferProgress += (_, _) => call.Advance();
        return await call.Client.PutObjectAsync(request, call.Cancellation);
    });

    public Task<byte[]?> ReadAsync(string path) => CallAsync(_limits.OfFile(sentBytes: 0), async call =>
    {
        try
        {
            using var response = await call.Client.GetObjectAsync(address.Bucket, address.Prefix + path, call.Cancellation);
            // Without a length in the answer, the buffer must grow.
            using var content = new MemoryStream((int)Math.Clamp(response.ContentLength, 0, IBackupLocation.FileBytesMax));
            var piece = new byte[PieceBytes];
            while (content.Length < IBackupLocation.FileBytesMax
                && await response.ResponseStream.ReadAsync(piece, call.Cancellation) is > 0 and var read)
            {
                call.Advance();
                content.Write(piece, 0, (int)Math.Min(read, IBackupLocation.FileBytesMax - content.Length));
            }

            return content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
        }
        catch (AmazonS3Exception missing) when (missing.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    });

    public Task<IReadOnlyList<string>> ListAsync(string folder) => ListSomeAsync(folder, static _ => true, int.MaxValue);

    public Task<IReadOnlyList<string>> ListSomeAsync(string folder, Func<string, bool> isWanted, int countMax) => ListAsync(
        folder.Length == 0 ? address.Prefix : $"{address.Prefix}{folder}/", name => name.Length > 0 && isWanted(name), countMax);

    // A listing also finds a file in an archive. Not every server lists a key that equals the prefix, so that is one character shorter.
    public async Task<bool> ExistsAsync(string path) =>
        (await ListAsync(address.Prefix + path[..^1], rest => rest == path[^1..], 1)).Count > 0;

    public Task DeleteAsync(string path) =>
        CallAsync(SilenceLimits.Fixed, call => call.Client.DeleteObjectAsync(address.Bucket, address.Prefix + path, call.Cancellation));

    public Task<T> ComputeAsync<T>(Func<T> work) => _background.RunAsync(work);

    public void Yield() => Thread.Yield();

    // Some codes of status 400 and 403 say that the request was damaged or delayed on its way, or that its keys are being replaced.
    private static bool IsPermanent(AmazonServiceException refused) =>
        refused.StatusCode is HttpStatusCode.NotImplemented or (< HttpStatusCode.InternalServerError
            and not (HttpStatusCode.RequestTimeout or HttpStatusCode.Conflict or HttpStatusCode.TooManyRequests or (HttpStatusCode)499))
        && refused.ErrorCode is not ("IncompleteBody" or "BadDigest" or "XAmzContentSHA256Mismatch" or "RequestTimeout" or "SlowDown"
            or "Throttling" or "RequestTimeTooSkewed" or "ExpiredToken" or "TokenRefreshRequired");

    private Task<IReadOnlyList<string>> ListAsync(string prefix, Func<string, bool> isWanted, int countMax) =>
        CallAsync<IReadOnlyList<string>>(SilenceLimits.Fixed, async call =>
        {
            var request = new ListObjectsV2Request { BucketName = address.Bucket, Prefix = prefix, Delimiter = "/" };
            var names = new List<string>();
            await foreach (var page in call.Client.Paginators.ListObjectsV2(request).Responses.WithCancellation(call.Cancellation))
            {
                call.Advance();
                var keys = (page.CommonPrefixes ?? []).Concat((page.S3Objects ?? []).Select(static found => found.Key));
                names.AddRange(keys.Select(key => key[prefix.Length..].TrimEnd('/')).Where(isWanted).Take(countMax - names.Count));
                if (names.Count == countMax)
                {
                    break;
                }
            }

            return names;
        });

    private Task<T> CallAsync<T>(SilenceLimit limit, Func<Call, Task<T>> work) => Task.Run(async () =>
    {
        using var silence = new CancellationTokenSource(limit.Time, time);
        try
        {
            using var client = new AmazonS3Client(await ReadKeysAsync(silence.Token), Configure());
            return await work(new(client, silence, limit.Time));
        }
        catch (AmazonServiceException refused) when (refused.StatusCode >= HttpStatusCode.MultipleChoices)
        {
            // The message of the server is left out, because it can repeat parts of the credentials.
            throw new BackupLocationException($"the storage answered {(int)refused.StatusCode} {refused.ErrorCode}", IsPermanent(refused));
        }
        catch (Exception failure) when (failure is not BackupLocationException)
        {
            var reason = failure.GetBaseException().Message;
            if (silence.IsCancellationRequested)
            {
                _limits.Exceeded(limit);
                reason = $"no answer in {(int)limit.Time.TotalSeconds} seconds";
            }

            throw new BackupLocationException($"the storage cannot be called: {reason}", isPermanent: false);
        }
    });

    private async Task<AWSCredentials> ReadKeysAsync(CancellationToken cancellation)
    {
        var text = "";
        if (File.Exists(address.KeysFile))
        {
            text = await File.ReadAllTextAsync(address.KeysFile, cancellation);
        }

        return text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) switch
        {
            [var id, var secret] => new BasicAWSCredentials(id, secret),
            [var id, var secret, var token] => new SessionAWSCredentials(id, secret, token),
            _ => throw new BackupLocationException(
                $"{address.KeysFile} must be a file with two lines: the access key id and the secret key", isPermanent: true),
        };
    }

    // The operation repeats what fails. Many compatible servers lack the newer checksums.
    private AmazonS3Config Configure() => new()
    {
        ServiceURL = address.Endpoint.AbsoluteUri,
        AuthenticationRegion = address.Region,
        DefaultConfigurationMode = DefaultConfigurationMode.Standard,
        ForcePathStyle = true,
        MaxErrorRetry = 0,
        ProgressUpdateInterval = PieceBytes,
        RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
        ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        HttpClientFactory = _connections,
    };

    // A call is cancelled when it has not advanced for some time.
    private sealed record Call(AmazonS3Client Client, CancellationTokenSource Silence, TimeSpan Limit)
    {
        public CancellationToken Cancellation { get; } = Silence.Token;

        public void Advance()
        {
            try
            {
                Silence.CancelAfter(Limit);
            }
            catch (ObjectDisposedException)
            {
                // The SDK may report the progress of an upload after its end.
            }
        }
    }

    // The SDK compares the content with the ETag, and reports a difference like a broken connection. Backups have checksums of their own,
    // which name the damaged file.
    private sealed class WithoutETags(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            response.Headers.Remove("ETag");
            return response;
        }
    }

    // Gives all clients of a location the same connections.
    private sealed class Connections(Uri endpoint) : HttpClientFactory
    {
        private readonly Lazy<HttpClient> _http = new(() => new(new WithoutETags(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = !endpoint.IsLoopback,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            ConnectTimeout = TimeSpan.FromSeconds(10),
        }))
        {
            Timeout = Timeout.InfiniteTimeSpan,
        });

        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => _http.Value;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
