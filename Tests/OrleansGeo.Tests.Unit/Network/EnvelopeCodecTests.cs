using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Tests.Unit.Parsers;

namespace OrleansGeo.Tests.Unit.Network;

public sealed partial class EnvelopeCodecTests
{
    private static readonly EnvelopeCodec s_codec = EnvelopeCodec.Standard;

    [Fact]
    public void Every_message_type_has_a_wire_format()
    {
        var known = EnvelopeCodecFormats.All.Select(f => f.Type).ToHashSet();
        Assert.Equal([], AnyValue.CasesOf(typeof(NodeMessage)).Except(known));
    }

    [Fact]
    public void Every_message_type_round_trips()
    {
        foreach (var (name, sample) in Samples().Concat(TracedSamples()))
        {
            for (var seed = 0UL; seed < 60; seed++)
            {
                var sent = sample(new(seed));
                var received = s_codec.Read(s_codec.Encode(sent));
                Assert.True(AnyValue.Describe(sent) == AnyValue.Describe(received), $"{name}, seed {seed}:\n{AnyValue.Describe(sent)}");
            }
        }
    }

    [Fact]
    public void The_requests_of_intents_travel_in_an_envelope_of_the_first_version()
    {
        var prng = new Prng(1);
        var intents = (RangeOperation.WriteIntents)AnyValue.Make(typeof(RangeOperation.WriteIntents), prng);
        var sent = Of(messages: [Request(intents with { Requests = [new([1], [2], 3)] }, prng)]);
        var received = (RangeOperation.WriteIntents)((RangeRequest)s_codec.Clone(sent).Messages[0]).Operation;
        Assert.Equal(3, Assert.Single(received.Requests).RetainMs);
    }

    [Fact]
    public void A_cloned_envelope_shares_no_mutable_state()
    {
        var path = WanPath.Add(null, new(1), new(2));
        var message = new Message { Kind = MessageKind.Append, Range = new(1), From = new(1), To = new(2), Term = new(1), Path = path };
        var envelope = new Envelope { From = new(1), To = new(2), Lane = Lane.Normal, Consensus = [message] };
        var clone = s_codec.Clone(envelope);
        clone.AddHop();
        Assert.Equal(1, message.Path!.Count);
        Assert.Equal(2, clone.Consensus[0].Path!.Count);
    }

    [Fact]
    [Long]
    public void A_changed_envelope_is_rejected_or_decoded()
    {
        var samples = Samples();
        ParserProperty.Holds(
            "envelope", prng => s_codec.Encode(samples[prng.Below(samples.Count)].Make(prng)), Rewrite, times: 20);

        static byte[] Rewrite(byte[] bytes)
        {
            var envelope = s_codec.Read(bytes);
            _ = AnyValue.Describe(envelope);
            return s_codec.Encode(envelope);
        }
    }

    [Fact]
    public void An_unknown_version_or_kind_is_reported()
    {
        var bytes = s_codec.Encode(new() { From = new(1), To = new(2), Lane = Lane.Normal });
        bytes[0] = 9;
        Assert.Contains("format version 9", Assert.Throws<CodecException>(() => s_codec.Read(bytes)).Message);
        byte[] unknownKind = [1, 2, 4, 2, 0, 0, 0, 0, 0, 1, 250, 0];
        Assert.Contains("kind 250", Assert.Throws<CodecException>(() => s_codec.Read(unknownKind)).Message);
    }

    [Fact]
    public void Messages_of_every_older_format_can_be_read()
    {
        // The golden files of version 1 do not contain fields that were added later: traces, checks beside writes and their purpose, global
        // ranges, indexes, merges, change feeds, erasures, and the clock of the node that answers a transactional read.
        CheckGolden(
            "wire-v1", Samples(), static text => FieldsAddedLater().Replace(text, "").Replace("Newest: 2\n", "Newest: TaggedFields\n"));
        CheckGolden("wire-v2", TracedSamples(), static text => text);
    }

    [Fact]
    public void Only_traced_requests_use_the_second_format_version()
    {
        foreach (var (name, make) in Samples().Where(static sample => sample.Name != "mixed"))
        {
            Assert.True(s_codec.Encode(make(new(1)))[0] == 1, name);
        }

        foreach (var (name, make) in TracedSamples())
        {
            Assert.True(s_codec.Encode(make(new(1)))[0] == 2, name);
        }
    }

    [Fact]
    public void A_trace_context_round_trips()
    {
        var context = new ActivityContext(
            ActivityTraceId.CreateFromString("0af7651916cd43dd8448eb211c80319c"), ActivitySpanId.CreateFromString("b7ad6b7169203331"),
            ActivityTraceFlags.Recorded);
        var arrived = TraceParent.Of(context)!.ToContext();
        Assert.Equal((context.TraceId, context.SpanId, context.TraceFlags), (arrived.TraceId, arrived.SpanId, arrived.TraceFlags));
        Assert.True(arrived.IsRemote);
        Assert.Null(TraceParent.Of(default));
        Assert.Null(TraceParent.Of(new(context.TraceId, context.SpanId, ActivityTraceFlags.None)));
    }

    private static void CheckGolden(string name, List<(string Name, Func<Prng, Envelope> Make)> samples, Func<string, string> strip)
    {
        var folder = Folder(name);
        if (Environment.GetEnvironmentVariable("GEO_REWRITE") == "1")
        {
            AddMissing(folder, samples, strip);
        }

        var files = Directory.GetFiles(folder, "*.bin").Order(StringComparer.Ordinal).ToArray();
        Assert.Equal(samples.Select(s => s.Name).Order(StringComparer.Ordinal), files.Select(f => Path.GetFileNameWithoutExtension(f)!));
        foreach (var file in files)
        {
            var bytes = File.ReadAllBytes(file);
            var envelope = s_codec.Read(bytes);
            Assert.Equal(File.ReadAllText(Path.ChangeExtension(file, ".txt")), strip(AnyValue.Describe(envelope)));
            Assert.Equal(bytes, s_codec.Encode(envelope));
        }
    }

    private static List<(string Name, Func<Prng, Envelope> Make)> Samples()
    {
        List<(string, Func<Prng, Envelope>)> samples = [];
        foreach (var kind in Enum.GetValues<MessageKind>())
        {
            samples.Add(($"consensus-{kind}", prng => Of(consensus: [OfKind(kind, prng)])));
        }

        samples.Add(("liveness", prng => Of(liveness: [(LivenessMessage)AnyValue.Make(typeof(LivenessMessage), prng)])));
        foreach (var type in AnyValue.CasesOf(typeof(NodeMessage)).Where(t => t != typeof(RangeRequest) && t != typeof(RangeReply)))
        {
            samples.Add(($"message-{type.Name}", prng => Of(messages: [(NodeMessage)AnyValue.Make(type, prng)])));
        }

        foreach (var type in AnyValue.CasesOf(typeof(RangeOperation)))
        {
            samples.Add(($"request-{type.Name}", prng => Of(messages: [Request((RangeOperation)AnyValue.Make(type, prng), prng)])));
        }

        foreach (var type in AnyValue.CasesOf(typeof(RangeOutcome)))
        {
            samples.Add(($"reply-{type.Name}", prng => Of(messages: [Reply((RangeOutcome)AnyValue.Make(type, prng), prng)])));
        }

        samples.Add(("mixed", prng => (Envelope)AnyValue.Make(typeof(Envelope), prng)));
        return samples;
    }

    private static List<(string Name, Func<Prng, Envelope> Make)> TracedSamples() =>
    [
        ("request-Followed", static prng => Of(messages: [Followed(prng)])),
        ("mixed-Followed", static prng => Of(
            messages: [Request(new RangeOperation.Status(), prng), Followed(prng), Reply(new RangeOutcome.NoReplica(), prng)])),
    ];

    private static RangeRequest Followed(Prng prng)
    {
        var request = Request((RangeOperation)AnyValue.Make(typeof(RangeOperation.Get), prng), prng);
        request.Trace = new(0x0af7651916cd43dd, 0x8448eb211c80319c, 0xb7ad6b7169203331, 1);
        return request;
    }

    private static Envelope Of(Message[]? consensus = null, LivenessMessage[]? liveness = null, NodeMessage[]? messages = null) => new()
    {
        From = new(1),
        To = new(2),
        Lane = Lane.Normal,
        Consensus = consensus ?? [],
        Liveness = liveness ?? [],
        Messages = messages ?? [],
    };

    private static Message OfKind(MessageKind kind, Prng prng)
    {
        var message = (Message)AnyValue.Make(typeof(Message), prng);
        typeof(Message).GetProperty(nameof(Message.Kind))!.SetValue(message, kind);
        return message;
    }

    private static RangeRequest Request(RangeOperation operation, Prng prng) => new()
    {
        CallId = prng.Below(1000),
        Range = new(7),
        TimeoutMicros = 5_000_000,
        Observed = new(prng.NextUInt64()),
        Operation = operation,
        Path = WanPath.Add(null, new(4), new(1)),
    };

    private static RangeReply Reply(RangeOutcome outcome, Prng prng) => new()
    {
        CallId = prng.Below(1000),
        ServedBy = new(3),
        Clock = new(prng.NextUInt64()),
        Outcome = outcome,
    };

    // Existing files stay: they are what older builds wrote.
    private static void AddMissing(string folder, List<(string Name, Func<Prng, Envelope> Make)> samples, Func<string, string> strip)
    {
        Directory.CreateDirectory(folder);
        foreach (var (name, make) in samples.Where(sample => !File.Exists(Path.Combine(folder, sample.Name + ".bin"))))
        {
            var envelope = make(new(1));
            File.WriteAllBytes(Path.Combine(folder, name + ".bin"), s_codec.Encode(envelope));
            File.WriteAllText(Path.Combine(folder, name + ".txt"), strip(AnyValue.Describe(envelope)));
        }
    }

    [GeneratedRegex(
        @"^ *(Trace: null|Checks: \[\]|Checked: \[\]|IsRecorded: False|Is(Global|WitnessLogTruncated): False|Index: 0"
            + @"|ChecksAreGuards: False|MinSchemaVersion: 0|Merge: null|ChangesAfter: null|Clock: 281474976710655\.65535"
            + @"|(ErasedUpTo|ErasureSeal): 0\.00000)\n",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant,
        1000)]
    private static partial Regex FieldsAddedLater();

    private static string Folder(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "golden", name);
}
