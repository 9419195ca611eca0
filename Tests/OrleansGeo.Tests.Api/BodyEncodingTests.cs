using System.IO.Compression;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Access.Callers;

namespace OrleansGeo.Tests.Api;

public sealed class BodyEncodingTests : IAsyncLifetime
{
    private const string Oslo = $"{ApiFixture.Rows}/Oslo";
    private ApiFixture _api = null!;

    public async ValueTask InitializeAsync() => _api = await ApiFixture.StartAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task A_byte_order_mark_before_a_body_is_skipped()
    {
        (await _api.SendAsync("PUT", Oslo, "\uFEFF{\"pop\":1}"u8.ToArray())).Is(201);
        (await _api.SendAsync("PUT", Oslo, "\uFEFF"u8.ToArray())).IsProblem(400, "malformed-json", "body");
        var reply = await _api.SendAsync("PUT", Oslo, [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("{}")]);
        reply.IsProblem(400, "not-utf8", "body");
        Assert.Contains("UTF-16", reply.Problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("GZIP")]
    [InlineData("br")]
    [InlineData("deflate")]
    [InlineData("zstd")]
    [InlineData("identity")]
    public async Task A_compressed_body_is_read(string encoding)
    {
        (await _api.SendAsync("PUT", Oslo, Compress(encoding, "{\"pop\":12}"), ("Content-Encoding", encoding))).Is(201);
        Assert.Equal(12, (await _api.SendAsync("GET", Oslo)).Json.GetProperty("pop").GetInt32());
    }

    [Theory]
    [InlineData("compress")]
    [InlineData("gzip, br")]
    [InlineData("x-unknown")]
    public async Task Unsupported_encoding_gets_415_and_is_named(string encoding)
    {
        var reply = await _api.SendAsync("PUT", Oslo, "{}"u8.ToArray(), ("Content-Encoding", encoding));
        reply.IsProblem(415, "unsupported-encoding", "Content-Encoding");
        Assert.Contains(encoding, reply.Problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Contains("gzip", reply.Headers.AcceptEncoding.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("br")]
    [InlineData("deflate")]
    [InlineData("zstd")]
    public async Task Body_that_does_not_match_its_encoding_is_rejected(string encoding) =>
        (await _api.SendAsync("PUT", Oslo, "{\"pop\":12}"u8.ToArray(), ("Content-Encoding", encoding)))
            .IsProblem(400, "bad-encoding", "body");

    [Theory]
    [InlineData("gzip")]
    [InlineData("zstd")]
    public async Task A_compressed_body_has_the_size_limit_of_a_plain_one(string encoding)
    {
        var bomb = Compress(encoding, $$"""{"state":"{{new string('x', 25 * 1024 * 1024)}}"}""");
        Assert.True(bomb.Length < 300_000, $"{bomb.Length} bytes");
        (await _api.SendAsync("PUT", Oslo, bomb, ("Content-Encoding", encoding))).IsProblem(413, "body-too-large", "body");
    }

    [Fact]
    public async Task Zstd_body_must_not_need_a_window_above_8_MiB()
    {
        using var output = new MemoryStream();
        using (var compressor = new ZstandardStream(output, new ZstandardCompressionOptions { WindowLog2 = 24 }, leaveOpen: true))
        {
            compressor.Write("{}"u8);
            compressor.Flush();
        }

        (await _api.SendAsync("PUT", Oslo, output.ToArray(), ("Content-Encoding", "zstd"))).IsProblem(400, "bad-encoding", "body");
    }

    [Fact]
    public async Task Zstd_body_with_a_damaged_second_frame_is_rejected()
    {
        byte[] body = [.. Compress("zstd", "{}"), 0, .. Compress("zstd", " ")[1..]];
        (await _api.SendAsync("PUT", Oslo, body, ("Content-Encoding", "zstd"))).IsProblem(400, "bad-encoding", "body");
    }

    [Fact]
    public async Task Compressed_body_counts_with_its_uncompressed_size()
    {
        var limits = new CallerLimits { BytesMax = 1024 * 1024 };
        await using var api = await ApiFixture.StartAsync(services: services => services.AddSingleton(limits));
        var body = Compress("gzip", $$"""{"state":"{{new string('x', 2 * 1024 * 1024)}}"}""");
        (await api.SendAsync("PUT", Oslo, body, ("Content-Encoding", "gzip"))).IsProblem(429, "caller-limit", null);
    }

    private static byte[] Compress(string encoding, string text)
    {
        using var output = new MemoryStream();
        using (Stream? compressor = encoding.ToUpperInvariant() switch
        {
            "GZIP" => new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true),
            "BR" => new BrotliStream(output, CompressionLevel.Fastest, leaveOpen: true),
            "ZSTD" => new ZstandardStream(output, CompressionLevel.Fastest, leaveOpen: true),
            "DEFLATE" => new ZLibStream(output, CompressionLevel.Fastest, leaveOpen: true),
            _ => null,
        })
        {
            (compressor ?? output).Write(Encoding.UTF8.GetBytes(text));
        }

        return output.ToArray();
    }
}
