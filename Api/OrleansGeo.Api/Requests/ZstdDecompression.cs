using Microsoft.AspNetCore.RequestDecompression;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Decompresses bodies in the zstd format. The stream of .NET ends without an error at a damaged start of a later frame, so that an import
/// would take a part of a file for the whole.
/// </summary>
internal sealed class ZstdDecompression : IDecompressionProvider
{
    // The largest window that RFC 9659 allows in HTTP: 8 MiB. Each request keeps one window in memory.
    private const int WindowBits = 23;

    public Stream GetDecompressionStream(Stream stream)
    {
        var plain = new DecompressionStream(stream);
        plain.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, WindowBits);
        return plain;
    }
}
