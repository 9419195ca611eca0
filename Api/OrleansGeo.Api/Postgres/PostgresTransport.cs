using System.IO.Pipelines;
using System.Net.Security;
using OrleansGeo.Api.Postgres.Messages;

namespace OrleansGeo.Api.Postgres;

/// <summary>The reader and the writer of a connection, before and after it changes to TLS.</summary>
/// <param name="plain">The connection.</param>
/// <param name="abandoned">Ends the wait for a client that does not read.</param>
internal sealed class PostgresTransport(IDuplexPipe plain, CancellationToken abandoned) : IAsyncDisposable
{
    // The size of a record of TLS.
    private const int BufferBytes = 16 << 10;

    private static readonly SslApplicationProtocol s_protocol = new("postgresql");

    private SslStream? _tls;
    private PipeReader? _tlsInput;

    public MessageReader Reader { get; private set; } = new(plain.Input);

    public MessageWriter Writer { get; private set; } = new(plain.Output, abandoned);

    public bool IsEncrypted => _tlsInput is not null;

    /// <summary>True if the client has named PostgreSQL's protocol in the handshake of TLS (ALPN).</summary>
    public bool HasNamedProtocol => _tls?.NegotiatedApplicationProtocol == s_protocol;

    /// <summary>Changes to TLS. Bytes that arrived before are read by the handshake, so they never count as encrypted.</summary>
    public async Task EncryptAsync(SslServerAuthenticationOptions options, CancellationToken cancellation)
    {
        Reader.Release();
        options.ApplicationProtocols = [s_protocol];
        _tls = new(new DuplexStream(plain));
        await _tls.AuthenticateAsServerAsync(options, cancellation);
        _tlsInput = PipeReader.Create(_tls, new(bufferSize: BufferBytes, leaveOpen: true, useZeroByteReads: true));
        Reader = new(_tlsInput);
        Writer = new(PipeWriter.Create(_tls, new(minimumBufferSize: BufferBytes, leaveOpen: true)), abandoned);
    }

    public async ValueTask DisposeAsync()
    {
        await (_tlsInput?.CompleteAsync() ?? default);
        await (_tls?.DisposeAsync() ?? default);
    }

    private sealed class DuplexStream(IDuplexPipe pipe) : Stream
    {
        private readonly Stream _input = pipe.Input.AsStream(leaveOpen: true);

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _input.ReadAsync(buffer, cancellationToken);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if ((await pipe.Output.WriteAsync(buffer, cancellationToken)).IsCompleted)
            {
                throw new IOException("The client has closed the connection.");
            }
        }

        // Each write is flushed.
        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            _input.Dispose();
            base.Dispose(disposing);
        }
    }
}
