using System.Reflection;
using OrleansGeo.Consensus;
using OrleansGeo.Descriptions;
using OrleansGeo.Protocol;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Unit.Network;

/// <summary>Fields with <see cref="SinceAttribute"/> reach the builds that read them, and no others.</summary>
public sealed class VersionedFieldTests
{
    private static readonly HlcTimestamp s_at = new(7UL << 16);
    private static readonly RangeOwner s_owner = new(RangeOwnerKind.DroppedTable, "d", "t");
    private static readonly RequestOptions s_older = RequestOptions.Default with { FieldVersion = SinceAttribute.First };

    [Theory]
    [InlineData(ClusterVersions.Unstated, false)]
    [InlineData(ClusterVersions.Minimum, true)]
    public void An_envelope_has_the_fields_of_its_cluster_version(ClusterVersion version, bool isKept)
    {
        Assert.Equal(isKept, Send(new RangeOutcome.Unsuitable("why") { IsTemporary = true }, version).IsTemporary);
        Assert.Equal(isKept, Send(new RangeOutcome.Overloaded("queue") { IsDiskFull = true }, version).IsDiskFull);
        Assert.Equal(isKept, Send(new RangeOutcome.ConditionChecked(false) { Changed = Key.Max }, version).Changed == Key.Max);
        Assert.False(Send(new RangeOutcome.Unsuitable("why"), version).IsTemporary);
    }

    [Fact]
    public void A_list_that_an_older_version_lacks_is_empty()
    {
        var writer = new CodecWriter();
        ProtocolCodec.Write(writer, new RangeOperation.Holding(new(1, 2), new RangeOperation.Status()));
        var reader = new CodecReader(writer.Written);

        Assert.Empty(((RangeOperation.Holding)ProtocolCodec.ReadRangeOperation(ref reader)).Locks);
    }

    [Fact]
    public void Fields_of_a_newer_version_are_refused()
    {
        var envelope = new Envelope { From = new(1), To = new(2), Lane = Lane.Normal, Version = ClusterVersions.Newest };
        var bytes = EnvelopeCodec.Standard.Encode(envelope);
        bytes[1]++;
        Assert.Contains("this build reads 1 to 4", Assert.Throws<CodecException>(() => EnvelopeCodec.Standard.Read(bytes)).Message);
    }

    [Fact]
    public void A_heartbeat_has_the_load_and_the_space_of_its_sender()
    {
        var heartbeat = new LivenessMessage
        {
            From = new(1),
            To = new(2),
            Incarnation = new(1),
            IsReply = false,
            SentAt = new(5),
            IsLowOnSpace = true,
            ReadsPerSecond = 70,
        };
        var envelope = new Envelope { From = new(1), To = new(2), Lane = Lane.Liveness, Liveness = [heartbeat] };
        Assert.Equal(heartbeat, EnvelopeCodec.Standard.Clone(envelope).Liveness[0]);
    }

    [Fact]
    public async Task An_answer_has_the_fields_that_its_caller_reads()
    {
        RangeInfo range = new(1, "name", "", "", 1, null, null, [], "zone", true, null, null, null, null, null)
        {
            HomeRegion = "east",
            Owner = s_owner,
        };
        var store = Remote(new Listing<RangeInfo>([range]));
        var newer = (await store.ListRangesAsync(null, RequestOptions.Default, TestContext.Current.CancellationToken)).Value!.Items[0];
        var older = (await store.ListRangesAsync(null, s_older, TestContext.Current.CancellationToken)).Value!.Items[0];
        Assert.Equal(("east", s_owner), (newer.HomeRegion, newer.Owner));
        Assert.Equal((null, new(RangeOwnerKind.Table, null, "name")), (older.HomeRegion, older.Owner));
    }

    [Fact]
    public async Task The_moment_of_a_copy_is_stored_and_sent_as_a_field()
    {
        var job = new JobState("copy", "what", []);
        Assert.Equal(s_at, Stored(job with { AsOf = s_at }).AsOf);

        var store = Remote(new OperationInfo("id", "copy", "d", null, "what", OperationState.Done, s_at, null, 1, 1, null) { AsOf = s_at });
        var sent = await store.GetOperationAsync("id", RequestOptions.Default, TestContext.Current.CancellationToken);
        Assert.Equal(s_at, sent.Value!.AsOf);

        static JobState Stored(JobState job) => OperationRecord.Decode(
            new OperationRecord("id", "d", null, OperationState.Running, s_at, null) { Job = job }.Encode(), s_at).Job!;
    }

    [Fact]
    public void A_record_has_the_fields_of_the_version_that_it_is_written_in()
    {
        var format = new RecordFormat<JobState>("a job", ProtocolCodec.Write, ProtocolCodec.ReadJobState);
        var job = new JobState("copy", "what", []) { AsOf = s_at };
        Assert.Null(format.Decode(format.Encode(job)).AsOf);
        Assert.Equal(s_at, format.Decode(format.Encode(job, SinceAttribute.Newest)).AsOf);
    }

    private static T Send<T>(T outcome, ClusterVersion version)
        where T : RangeOutcome
    {
        var reply = new RangeReply { CallId = 1, ServedBy = new(1), Clock = s_at, Outcome = outcome };
        var envelope = new Envelope { From = new(1), To = new(2), Lane = Lane.Normal, Version = version, Messages = [reply] };
        return (T)((RangeReply)EnvelopeCodec.Standard.Clone(envelope).Messages[0]).Outcome;
    }

    private static EncodingStore Remote<T>(T value)
        where T : class
    {
        var node = DispatchProxy.Create<IGeoStore, FixedStore>();
        ((FixedStore)node).Answer = Task.FromResult(new GeoResult<T>(value, null, ResponseMeta.Local()));
        return new(node);
    }

    /// <summary>Answers every request alike.</summary>
    public class FixedStore : DispatchProxy
    {
        internal object? Answer { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Answer;
    }

    private sealed class EncodingStore(IGeoStore node) : RemoteGeoStore
    {
        protected override Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation) =>
            StoreWire.AnswerAsync(node, area, request, cancellation);
    }
}
