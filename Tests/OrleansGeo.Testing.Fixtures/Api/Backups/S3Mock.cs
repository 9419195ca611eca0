using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace OrleansGeo.Tests.Api.Backups;

/// <summary>
/// A server on loopback with one bucket and the four requests of S3 that backups use. Its lists have two entries per page. Like a bucket
/// with Object Lock, it refuses a write without Content-MD5.
/// </summary>
internal sealed class S3Mock : IAsyncDisposable
{
    public const string Bucket = "backups";
    public const string AccessKey = "test-access-key";
    private const int PageEntries = 2;
    private readonly WebApplication _app;

    private S3Mock()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        _app.Run(async http =>
        {
            await Before(http);
            await (http.Response.HasStarted ? Task.CompletedTask : AnswerAsync(http));
        });
    }

    public ConcurrentDictionary<string, byte[]> Objects { get; } = new(StringComparer.Ordinal);

    public string Url => _app.Urls.Single();

    /// <summary>The error that every request gets; null for none.</summary>
    public (int Status, string Code)? Refusal { get; set; }

    /// <summary>Runs before each answer, which it may delay or write itself.</summary>
    public Func<HttpContext, Task> Before { get; set; } = static _ => Task.CompletedTask;

    public static async Task<S3Mock> StartAsync()
    {
        var mock = new S3Mock();
        await mock._app.StartAsync();
        return mock;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static Task RefuseAsync(HttpContext http, int status, string code)
    {
        http.Response.StatusCode = status;
        var error = new XElement(
            "Error", new XElement("Code", code), new XElement("Message", http.Request.Headers.Authorization.ToString()));
        return http.Response.WriteAsync(error.ToString());
    }

    private Task AnswerAsync(HttpContext http) => (http.Request.Method, http.Request.Path.Value!.TrimEnd('/').Split('/', 3)) switch
    {
        _ when Refusal is var (status, code) => RefuseAsync(http, status, code),
        _ when !http.Request.Headers.Authorization.ToString().Contains($"Credential={AccessKey}/", StringComparison.Ordinal) =>
            RefuseAsync(http, 403, "InvalidAccessKeyId"),
        ("GET", [_, Bucket]) => ListAsync(http),
        ("GET", [_, Bucket, var key]) => Objects.TryGetValue(key, out var content)
            ? http.Response.Body.WriteAsync(content).AsTask() : RefuseAsync(http, 404, "NoSuchKey"),
        ("PUT", [_, Bucket, var key]) => PutAsync(http, key),
        ("DELETE", [_, Bucket, var key]) => Task.FromResult(Objects.TryRemove(key, out _)),
        _ => RefuseAsync(http, 404, "NoSuchBucket"),
    };

    [SuppressMessage("Security", "CA5351", Justification = "S3 uses this checksum.")]
    private async Task PutAsync(HttpContext http, string key)
    {
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body);
        if (http.Request.Headers.ContentMD5 != Convert.ToBase64String(MD5.HashData(body.ToArray())))
        {
            await RefuseAsync(http, 400, "InvalidRequest");
        }
        else if (http.Request.Headers["x-amz-content-sha256"] == Convert.ToHexStringLower(SHA256.HashData(body.ToArray())))
        {
            Objects[key] = body.ToArray();
        }
        else
        {
            await RefuseAsync(http, 400, "XAmzContentSHA256Mismatch");
        }
    }

    private Task ListAsync(HttpContext http)
    {
        var (prefix, after) = (http.Request.Query["prefix"].ToString(), http.Request.Query["continuation-token"].ToString());
        string[] entries =
        [
            .. Objects.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(key => key.IndexOf('/', prefix.Length) is >= 0 and var slash ? key[..(slash + 1)] : key)
                .Distinct().Order(StringComparer.Ordinal).Where(entry => string.CompareOrdinal(entry, after) > 0),
        ];
        var page = new XElement(
            "ListBucketResult",
            new XElement("IsTruncated", entries.Length > PageEntries),
            entries.Length > PageEntries ? new XElement("NextContinuationToken", entries[PageEntries - 1]) : null,
            entries.Take(PageEntries).Select(static entry => entry.EndsWith('/')
                ? new XElement("CommonPrefixes", new XElement("Prefix", entry))
                : new XElement("Contents", new XElement("Key", entry))));
        return http.Response.WriteAsync(page.ToString());
    }
}
