using System.Buffers;
using System.IO.Pipelines;
using OrleansGeo.Primitives;

namespace OrleansGeo.GrainInterfaces.Streams;

/// <summary>The first bytes of a stream, which distinguish it from connections of Orleans on the same port.</summary>
/// <param name="ClusterId">The id of the Orleans cluster.</param>
/// <param name="Silo">The name of the silo that the stream is for; an empty string for any.</param>
/// <param name="Channel">The use of the stream. The port determines the possible ones.</param>
public sealed record StreamGreeting(string ClusterId, string Silo, byte Channel)
{
    /// <summary>The channel of clients, for requests to the store.</summary>
    public const byte StoreChannel = 16;

    /// <summary>Like <see cref="StoreChannel"/>, but the silo accepts the stream with its region instead of its name.</summary>
    public const byte RegionChannel = 17;

    private const byte FormatVersion = 1;
    private const int BytesMax = 1 << 10;

    // A connection of Orleans begins with the length of its preamble, of which these bytes would be more than 800 MB.
    private static ReadOnlySpan<byte> Magic => "GEO1"u8;

    /// <summary>Sends the greeting.</summary>
    public async Task SendAsync(PipeWriter output, CancellationToken cancellation)
    {
        var writer = new CodecWriter();
        writer.WriteByte(FormatVersion);
        writer.WriteString(ClusterId);
        writer.WriteString(Silo);
        writer.WriteByte(Channel);
        await SendAsync(output, writer, cancellation).ConfigureAwait(false);
    }

    /// <summary>Receives a greeting. Null if the connection begins differently: then nothing has been consumed.</summary>
    /// <exception cref="CodecException">The greeting is not valid.</exception>
    public static async Task<StreamGreeting?> ReceiveAsync(PipeReader input, CancellationToken cancellation)
    {
        var greeting = await TakeAsync(input, cancellation).ConfigureAwait(false);
        return greeting is null ? null : Read(greeting);
    }

    /// <summary>Accepts the stream of a greeting.</summary>
    /// <param name="output">The output of the connection.</param>
    /// <param name="silo">The name of the silo that accepts it.</param>
    /// <param name="cancellation">Ends the attempt.</param>
    public static Task AcceptAsync(PipeWriter output, string silo, CancellationToken cancellation = default)
    {
        var writer = new CodecWriter();
        writer.WriteByte(FormatVersion);
        writer.WriteString(silo);
        return SendAsync(output, writer, cancellation);
    }

    /// <summary>Waits until a silo accepts the stream, and returns its name. Null if it does not.</summary>
    public static async Task<string?> AcceptedByAsync(PipeReader input, CancellationToken cancellation)
    {
        var acceptance = await TakeAsync(input, cancellation).ConfigureAwait(false);
        return acceptance is null ? null : ReadSilo(acceptance);

        static string ReadSilo(byte[] acceptance)
        {
            var reader = new CodecReader(acceptance);
            reader.ReadVersion("an acceptance", FormatVersion);
            return reader.ReadString();
        }
    }

    private static StreamGreeting Read(byte[] greeting)
    {
        var reader = new CodecReader(greeting);
        reader.ReadVersion("a greeting", FormatVersion);
        return new(reader.ReadString(), reader.ReadString(), reader.ReadByte());
    }

    private static async Task SendAsync(PipeWriter output, CodecWriter content, CancellationToken cancellation) => await output.WriteAsync(
        (byte[])[.. Magic, (byte)content.Length, (byte)(content.Length >> 8), .. content.Written], cancellation).ConfigureAwait(false);

    // Returns the content after the magic bytes. Consumes nothing if they are not next.
    private static async Task<byte[]?> TakeAsync(PipeReader input, CancellationToken cancellation)
    {
        var read = await input.ReadAtLeastAsync(Magic.Length, cancellation).ConfigureAwait(false);
        var isNext = read.Buffer.Length >= Magic.Length && read.Buffer.Slice(0, Magic.Length).ToArray().AsSpan().SequenceEqual(Magic);
        input.AdvanceTo(read.Buffer.GetPosition(isNext ? Magic.Length : 0));
        if (!isNext)
        {
            return null;
        }

        var length = await TakeAsync(input, 2, cancellation).ConfigureAwait(false);
        var bytes = length[0] | (length[1] << 8);
        if (bytes > BytesMax)
        {
            throw new CodecException($"a greeting has {bytes} bytes");
        }

        return await TakeAsync(input, bytes, cancellation).ConfigureAwait(false);
    }

    private static async Task<byte[]> TakeAsync(PipeReader input, int count, CancellationToken cancellation)
    {
        var read = await input.ReadAtLeastAsync(count, cancellation).ConfigureAwait(false);
        CodecException.ThrowIf(read.Buffer.Length < count, "the connection ended within a greeting");
        var taken = read.Buffer.Slice(0, count).ToArray();
        input.AdvanceTo(read.Buffer.GetPosition(count));
        return taken;
    }
}
