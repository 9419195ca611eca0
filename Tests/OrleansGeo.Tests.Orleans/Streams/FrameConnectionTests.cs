using System.Collections.Concurrent;
using System.IO.Pipelines;
using OrleansGeo.GrainInterfaces.Streams;

namespace OrleansGeo.Tests.Orleans.Streams;

public sealed class FrameConnectionTests
{
    private readonly Pipe _wire = new(new PipeOptions(pauseWriterThreshold: 0));
    private readonly Recorder _recorder = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Frames_arrive_whole_and_in_order()
    {
        var sender = new FrameConnection(new Transport(new Pipe().Reader, _wire.Writer), _recorder);
        var expected = new List<string>();
        foreach (var length in new[] { 0, 1, 12, 13, 5_000, 300_000, 2 })
        {
            var payload = new byte[length];
            new Random(length).NextBytes(payload);
            sender.Write(FrameKind.Request, -length, payload);
            expected.Add(Recorder.Describe(FrameKind.Request, -length, payload));
            sender.Flush();
        }

        // A second pipe delivers the bytes in pieces that are shorter than a header.
        var pieces = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var receiver = new FrameConnection(new Transport(pieces.Reader, new Pipe().Writer), _recorder);
        var run = receiver.RunAsync();
        var sent = expected.Count * 13 + 305_028;
        while (sent > 0)
        {
            var read = await _wire.Reader.ReadAsync(Cancellation);
            foreach (var segment in read.Buffer)
            {
                foreach (var piece in segment.ToArray().Chunk(sent > 100_000 ? 997 : 7))
                {
                    await pieces.Writer.WriteAsync(piece, Cancellation);
                    sent -= piece.Length;
                }
            }

            _wire.Reader.AdvanceTo(read.Buffer.End);
        }

        await pieces.Writer.CompleteAsync();
        await run;
        Assert.Equal(expected, _recorder.Frames);
        Assert.Equal(1, _recorder.Ends);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(FrameConnection.PayloadBytesMax + 1)]
    public async Task Impossible_length_ends_the_connection(int length)
    {
        var receiver = new FrameConnection(new Transport(_wire.Reader, new Pipe().Writer), _recorder);
        await _wire.Writer.WriteAsync((byte[])[.. BitConverter.GetBytes(length), .. new byte[9]], Cancellation);
        await receiver.RunAsync();
        Assert.True(receiver.IsClosed);
        Assert.Empty(_recorder.Frames);
        Assert.Equal(1, _recorder.Ends);
    }

    [Fact]
    public async Task Receiver_confirms_each_part_of_a_long_frame()
    {
        var output = new Pipe();
        var connection = new FrameConnection(new Transport(_wire.Reader, output.Writer), _recorder);
        var run = connection.RunAsync();
        await _wire.Writer.WriteAsync((byte[])[.. BitConverter.GetBytes(1 << 20), (byte)FrameKind.Content, .. new byte[8]], Cancellation);
        for (var part = 0; part < 5; part++)
        {
            await _wire.Writer.WriteAsync(new byte[20_000], Cancellation);
            var told = await output.Reader.ReadAtLeastAsync(13, Cancellation);
            Assert.Equal([0, 0, 0, 0, (byte)FrameKind.Receiving, .. new byte[8]], System.Buffers.BuffersExtensions.ToArray(told.Buffer));
            output.Reader.AdvanceTo(told.Buffer.End);
        }

        connection.Close();
        await run;
        Assert.Empty(_recorder.Frames);
    }

    [Fact]
    public async Task Closed_connection_stops_receiving_and_drops_frames()
    {
        var output = new Pipe();
        var connection = new FrameConnection(new Transport(_wire.Reader, output.Writer), _recorder);
        var run = connection.RunAsync();
        connection.Close();
        await run;
        connection.Write(FrameKind.Content, 0, [1]);
        connection.Flush();
        Assert.False(output.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Greeting_is_distinguished_from_other_connections()
    {
        var greeting = new StreamGreeting("cluster", "n1", 2);
        await greeting.SendAsync(_wire.Writer, Cancellation);
        Assert.Equal(greeting, await StreamGreeting.ReceiveAsync(_wire.Reader, Cancellation));

        // All bytes of another connection remain for its own reader.
        byte[] other = [0x20, 0, 0, 0, 1, 2, 3];
        await _wire.Writer.WriteAsync(other, Cancellation);
        Assert.Null(await StreamGreeting.ReceiveAsync(_wire.Reader, Cancellation));
        var read = await _wire.Reader.ReadAsync(Cancellation);
        Assert.Equal(other, System.Buffers.BuffersExtensions.ToArray(read.Buffer));
    }

    private sealed class Recorder : IFrameReceiver
    {
        private readonly ConcurrentQueue<string> _frames = new();
        private int _ends;

        public IEnumerable<string> Frames => _frames;

        public int Ends => _ends;

        public static string Describe(FrameKind kind, long id, ReadOnlySpan<byte> payload) =>
            $"{kind} {id} {payload.Length} {Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(payload))}";

        public void Receive(FrameKind kind, long id, ReadOnlySpan<byte> payload) => _frames.Enqueue(Describe(kind, id, payload));

        public void Ended() => Interlocked.Increment(ref _ends);
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
