using System.Security.Cryptography;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.RequestDecompression;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Files;
using ZstdSharp;

namespace OrleansGeo.Api.Files;

/// <summary>
/// The body of an import. It is received completely before a row is written: its end can change what its beginning means, and an upload
/// that breaks off must write nothing. A large body is kept on disk.
/// </summary>
internal sealed class Upload(HttpContext http) : IAsyncDisposable
{
    private const int InMemoryBytesMax = 1024 * 1024;
    private const int PieceBytes = 64 * 1024;
    private const long CheckedBytes = 4 * 1024 * 1024;

    private long _length;
    private long _checkedLength = InMemoryBytesMax;

    /// <summary>The folder for a large body.</summary>
    public ImportFolder Folder { get; } = http.RequestServices.GetService<ImportFolder>() ?? new(Path.GetTempPath());

    /// <summary>The decompressed bytes.</summary>
    public Stream Content { get; private set; } = new MemoryStream();

    /// <summary>The SHA-256 hash of the content.</summary>
    public string Hash { get; private set; } = "";

    /// <summary>Receives the body. Returns null, or the reason why it cannot be kept.</summary>
    public async Task<GeoProblem?> ReceiveAsync()
    {
        if (http.Request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) == true)
        {
            return GeoProblem.OfStatus(
                415, "The body must be the file itself, not a form. With curl, use --data-binary @FILE.", "Content-Type");
        }

        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = null;
        }

        var encoding = http.Request.Headers.ContentEncoding.ToString();
        if (encoding.Length == 0 || encoding.Equals("identity", StringComparison.OrdinalIgnoreCase))
        {
            return await CopyAsync(http.Request.Body);
        }

        await using var plain = http.RequestServices.GetRequiredService<IRequestDecompressionProvider>().GetDecompressionStream(http);
        try
        {
            if (plain is null)
            {
                return JsonBody.UnsupportedEncoding(encoding);
            }

            return await CopyAsync(plain);
        }
        catch (Exception why) when (why is InvalidDataException or InvalidOperationException or ZstdException or EndOfStreamException)
        {
            return new(Refusal.BadEncoding(encoding));
        }
    }

    public ValueTask DisposeAsync() => Content.DisposeAsync();

    private async Task<GeoProblem?> CopyAsync(Stream body)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var piece = new byte[PieceBytes];
        while (await body.ReadAtLeastAsync(piece, piece.Length, throwOnEndOfStream: false, http.RequestAborted) is > 0 and var count)
        {
            await FileTransfer.PaceAsync(http, count);
            _length += count;
            if (_length > _checkedLength && !await MakeRoomAsync())
            {
                return new(new GeoError(
                    GeoErrorKind.StorageFull, FileRefusedException.NoRoomCode,
                    "The node has too little free disk space to hold the file; nothing was written. Send it in parts, "
                    + "or use geo import.", "body"));
            }

            hash.AppendData(piece, 0, count);
            await Content.WriteAsync(piece.AsMemory(0, count), http.RequestAborted);
        }

        Hash = Convert.ToHexString(hash.GetHashAndReset());
        return _length > 0 ? null : new(Refusal.Malformed("body", "body-expected", "The body is empty; send the file as the body."));
    }

    private async Task<bool> MakeRoomAsync()
    {
        _checkedLength += CheckedBytes;
        if (!Folder.HasRoomFor(Math.Max(CheckedBytes, (http.Request.ContentLength ?? 0) - _length)))
        {
            return false;
        }

        if (Content is MemoryStream memory)
        {
            Content = Folder.CreateFile();
            await Content.WriteAsync(memory.GetBuffer().AsMemory(0, (int)memory.Length), http.RequestAborted);
        }

        return true;
    }
}
