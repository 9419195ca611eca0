using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Tests.Unit.Network;
using OrleansGeo.Tests.Unit.Primitives;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>Tests changed data of the disk and the log of a node. See <see cref="ParserProperty"/>.</summary>
public sealed class StoredFormatTests
{
    private static readonly HlcTimestamp s_version = new(5);

    private static readonly Dictionary<string, (Func<Prng, byte[]> Valid, Func<byte[], byte[]> Rewrite)> s_formats = new()
    {
        ["row"] = (Row, bytes => RowCodec.Encode(RowCodec.Decode(bytes))),
        ["row patch"] = (Patch, bytes => RowPatch.Encode(RowPatch.Decode(bytes))),
        ["key"] = (KeyOf, RewriteKey),
        ["version key"] = (
            prng => Written(into => MvccKey.Encode(into, Any<Key>(prng), new(prng.NextUInt64()))),
            bytes => Written(into => MvccKey.Encode(into, MvccKey.Decode(bytes).Key, MvccKey.Decode(bytes).Timestamp))),
        ["version"] = (
            prng => Written(into => MvccValue.Encode(into, TransactionId.Draw(prng), prng.Chance(0.3) ? null : [1, 2, 3])), RewriteVersion),
        ["intent"] = (prng => Written(Any<Intent>(prng).Write), bytes => Written(Known(Intent.Decode(bytes)).Write)),
        ["transaction record"] = (
            prng => Written(Any<TransactionRecord>(prng).Write), bytes => Written(Known(TransactionRecord.Decode(bytes)).Write)),
        ["request record"] = (
            prng => Written(new RequestRecord(new(prng.NextUInt64()), new byte[16], [1, 2]).Encode),
            bytes => Written(RequestRecord.Decode(bytes).Encode)),
        ["request record key"] = (
            prng => Written(into => RequestRecordKey.Encode(into, Any<Key>(prng), new byte[16])),
            bytes =>
            {
                var (anchor, id) = RequestRecordKey.Decode(bytes);
                return Written(into => RequestRecordKey.Encode(into, anchor, id));
            }
        ),
        ["version threshold"] = (
            prng => Written(into => VersionThreshold.Encode(into, new(prng.NextUInt64()))),
            bytes => Written(into => VersionThreshold.Encode(into, VersionThreshold.Decode(bytes)))),
        ["range descriptor"] = (prng => Any<RangeDescriptor>(prng).Encode(), bytes => Known(RangeDescriptor.Decode(bytes)).Encode()),
        ["recorded outcome"] = (prng => Any<RecordedOutcome>(prng).Encode(), bytes => Known(RecordedOutcome.Read(bytes)).Encode()),
        ["operation record"] = (
            prng => Any<OperationRecord>(prng).Encode(), bytes => Known(OperationRecord.Decode(bytes, s_version)).Encode()),
        ["node record"] = (
            prng => SystemRecords.Encode(Any<NodeRecord>(prng)), bytes => SystemRecords.Encode(SystemRecords.DecodeNode(bytes))),
        ["node lifecycle record"] = (
            prng => SystemRecords.Encode(Any<NodeLifecycleRecord>(prng)), bytes =>
                SystemRecords.Encode(Known(SystemRecords.DecodeNodeLifecycle(bytes)))),
        ["database record"] = (prng => SystemRecords.Encode(7, Any<DatabaseSpec>(prng)), RewriteDatabase),
        ["table record"] = (Table, bytes => SystemRecords.Encode(Known(SystemRecords.DecodeTable(bytes, s_version).Info))),
        ["quorum recovery record"] = (
            prng => Any<QuorumRecoveryRecord>(prng).Encode(), bytes => QuorumRecoveryRecord.Decode(new(1), bytes).Encode()),
        ["unrecovered writes"] = (
            prng => Any<UnrecoveredWrites>(prng).Encode(), bytes => UnrecoveredWrites.Decode(bytes).Encode()),
        ["join request"] = (prng => JoinCodec.Encode(Any<JoinRequest>(prng)), bytes => JoinCodec.Encode(JoinCodec.ReadRequest(bytes))),
        ["command"] = (Command, RewriteCommand),
        ["replica"] = (Replica, RewriteReplica),
        ["resolved timestamp"] = (prng => Resolved(new(prng.NextUInt64())), RewriteResolved),
    };

    public static TheoryData<string> Formats => [.. s_formats.Keys];

    [Theory]
    [MemberData(nameof(Formats))]
    public void Changed_bytes_are_rejected_or_decoded(string format) =>
        ParserProperty.Holds(format, s_formats[format].Valid, s_formats[format].Rewrite);

    // Unknown values of an enumeration are invalid.
    private static T Known<T>(T value)
    {
        _ = AnyValue.Describe(value);
        return value;
    }

    private static T Any<T>(Prng prng) => (T)AnyValue.Make(typeof(T), prng);

    private static byte[] Written(Action<CodecWriter> write)
    {
        var writer = new CodecWriter();
        write(writer);
        return writer.ToArray();
    }

    private static byte[] Row(Prng prng)
    {
        var source = new DatumSource(prng.NextUInt64());
        return RowCodec.Encode([.. Enumerable.Range(0, prng.Below(5)).Select(i => new ColumnValue(i * 2, source.Next()))]);
    }

    private static byte[] Patch(Prng prng)
    {
        var source = new DatumSource(prng.NextUInt64());
        return RowPatch.Encode(
        [
            new(1, PatchAction.Set, source.Next()), new(3, PatchAction.Clear, Datum.Null),
            new(4, PatchAction.MergeJson, source.Next(DatumType.Json)),
            new(9, PatchAction.Add, source.Next(DatumType.Int64), Datum.FromInt64(0)),
        ]);
    }

    private static byte[] KeyOf(Prng prng)
    {
        var source = new DatumSource(prng.NextUInt64());
        return Written(into =>
        {
            for (var i = prng.Below(4); i >= 0; i--)
            {
                KeyEncoding.Encode(into, source.Next());
            }
        });
    }

    private static byte[] RewriteKey(byte[] bytes) => Written(into =>
    {
        ReadOnlySpan<byte> rest = bytes;
        while (!rest.IsEmpty)
        {
            KeyEncoding.Decode(ref rest, out var value);
            KeyEncoding.Encode(into, value);
        }
    });

    private static byte[] RewriteVersion(byte[] bytes)
    {
        var value = MvccValue.Decode(s_version, bytes);
        return value.IsTombstone ? MvccValue.EncodedTombstone.ToArray() : Written(into => MvccValue.Encode(into, value.Bytes));
    }

    private static byte[] RewriteDatabase(byte[] bytes)
    {
        var database = Known(SystemRecords.DecodeDatabase(bytes, s_version));
        return SystemRecords.Encode(database.Id, database.Spec);
    }

    private static byte[] Table(Prng prng)
    {
        TableLocality[] localities =
        [
            new TableLocality.Regional("east"), new TableLocality.Global { Except = ["west"] },
            new TableLocality.RegionalByRow(
                "region", new([new("west", [new("country", [Datum.FromString("US"), Datum.FromInt64(1)])]), new("east", [])])),
        ];
        var spec = new TableSpec(
            "items", [new("id", DatumType.String, false), new("n", DatumType.Int64, true, Datum.FromInt64(3))], ["id"],
            localities[prng.Below(localities.Length)], SurvivalGoal.Region)
        {
            Failover = ["west"],
            Indexes = [new("byN", ["n"], true) { Storing = ["id"] }],
        };
        return SystemRecords.Encode(new TableDescriptor(prng.Below(1000), "app", spec, [1, 2], 3, "east", SurvivalGoal.Region)
        {
            Partitions = [new(7, "east"), new(8, "west") { TakesRows = false }],
            IndexStates = [new(9, IndexPhase.Ready)],
        });
    }

    private static byte[] Command(Prng prng) => prng.Below(10) switch
    {
        0 => RangeCommand.Declare(new((SurvivalGoal)prng.Between(1, 2), ["a", "b"], prng.Chance(0.5))),
        1 => RangeCommand.Split(Any<RangeDescriptor>(prng), Any<RangeDescriptor>(prng)),
        2 => RangeCommand.Collect([[1, 2], []]),
        3 => RangeCommand.Advance(new(prng.NextUInt64())),
        4 => RangeCommand.Fence(prng.Below(1000)),
        5 => RangeCommand.SetWitnessLogTruncated(prng.Chance(0.5)),
        6 => new TransactCommand
        {
            Intents = [Any<Intent>(prng)],
            Resolutions = [Any<Resolution>(prng)],
            Records = [Any<RecordChange>(prng), Any<RecordChange>(prng)],
            Requests = [Any<RequestStamp>(prng)],
        }.Encode(new()),
        7 => RangeCommand.SetMergeState(prng.Below(1000), Any<MergeState>(prng)),
        8 => RangeCommand.Merge(Any<RangeOutcome.Frozen>(prng)),
        _ => Write(new(new(prng.NextUInt64()), Any<RequestStamp>(prng), [(Any<Key>(prng), [1, 2]), (Any<Key>(prng), null)])),
    };

    private static byte[] Write(WriteCommand command)
    {
        var writer = new CodecWriter();
        RangeCommand.BeginWrite(writer, command.Timestamp, command.Request, command.Operations.Length);
        foreach (var (key, value) in command.Operations)
        {
            RangeCommand.AddOperation(writer, key, value);
        }

        return writer.ToArray();
    }

    private static byte[] RewriteCommand(byte[] bytes)
    {
        switch (RangeCommand.KindOf(bytes))
        {
            case CommandKind.Write:
                return Write(RangeCommand.ReadWrite(bytes));
            case CommandKind.Split:
                var (left, right) = RangeCommand.ReadSplit(bytes);
                return RangeCommand.Split(Known(left), Known(right));
            case CommandKind.Collect:
                return RangeCommand.Collect(RangeCommand.ReadCollect(bytes));
            case CommandKind.Declare:
                return RangeCommand.Declare(Known(RangeCommand.ReadDeclare(bytes)));
            case CommandKind.Transact:
                return Known(new TransactCommand().Decode(bytes)).Encode(new());
            case CommandKind.Advance:
                return RangeCommand.Advance(RangeCommand.ReadAdvance(bytes));
            case CommandKind.Fence:
                return RangeCommand.Fence(RangeCommand.ReadFence(bytes));
            case CommandKind.SetWitnessLogTruncated:
                return RangeCommand.SetWitnessLogTruncated(RangeCommand.ReadWitnessLogTruncated(bytes));
            case CommandKind.SetMergeState:
                var (generation, state) = RangeCommand.ReadMergeState(bytes);
                return RangeCommand.SetMergeState(generation, state);
            case CommandKind.Merge:
                return RangeCommand.Merge(Known(RangeCommand.ReadMerge(bytes)));
            case var other:
                throw new RefusedException($"no command of kind {other}");
        }
    }

    // The first byte is the kind of the record, and the rest is its value.
    private static byte[] Replica(Prng prng)
    {
        var (batch, buffer, range) = (new WriteBatch(), new CodecWriter(), new RangeId(3));
        switch (prng.Below(5))
        {
            case 0:
                ReplicaStore.PutHardState(batch, range, new(new(4), new(1), new(2), new(3), new(4)), buffer);
                break;
            case 1:
                ReplicaStore.PutState(batch, range, new(Any<RangeDescriptor>(prng), new(4), new(2), Any<Configuration>(prng)), buffer);
                break;
            case 2:
                ReplicaStore.PutApplied(batch, LocalKeys.Replica(range, LocalKeys.AppliedKind), new(7), buffer);
                break;
            case 3:
                ReplicaStore.PutSwept(batch, range, new(8), buffer);
                break;
            default:
                ReplicaStore.PutEntry(batch, range, new(new(2), new(9), EntryKind.Command, new byte[] { 1, 2, 3 }), buffer);
                break;
        }

        foreach (var operation in batch)
        {
            return [LocalKeys.KindOf(operation.Key), .. operation.Value];
        }

        throw new InvalidOperationException("nothing was written");
    }

    private static byte[] Resolved(HlcTimestamp resolved)
    {
        var buffer = new CodecWriter();
        ReplicaStore.PutResolved(new(), new(3), resolved, buffer);
        return buffer.ToArray();
    }

    private static byte[] RewriteResolved(byte[] record)
    {
        var (batch, range) = (new WriteBatch(), new RangeId(3));
        batch.Put(LocalKeys.Resolved(range), record);
        using var storage = new MemoryDisk().Open(TimeProvider.System);
        storage.Write(batch);
        return Resolved(ReplicaStore.ReadResolved(storage, range));
    }

    private static byte[] RewriteReplica(byte[] record)
    {
        if (record.Length == 0 || record[0] is < LocalKeys.HardStateKind or > LocalKeys.SweptKind or LocalKeys.RemovedKind)
        {
            throw new RefusedException("not the kind of a replica's record");
        }

        var (batch, buffer, range) = (new WriteBatch(), new CodecWriter(), new RangeId(3));
        var key = new byte[LocalKeys.LogKeyLength];
        LocalKeys.Log(key, range, new(9));
        batch.Put(record[0] == LocalKeys.LogKind ? key : LocalKeys.Replica(range, record[0]), record.AsSpan(1));
        using var storage = new MemoryDisk().Open(TimeProvider.System);
        storage.Write(batch);
        var read = Assert.Single(ReplicaStore.LoadAll(storage));
        batch.Clear();
        switch (record[0])
        {
            case LocalKeys.HardStateKind:
                ReplicaStore.PutHardState(batch, range, read.HardState, buffer);
                break;
            case LocalKeys.StateKind:
                ReplicaStore.PutState(batch, range, Known(read.State!), buffer);
                break;
            case LocalKeys.AppliedKind:
                ReplicaStore.PutApplied(batch, LocalKeys.Replica(range, LocalKeys.AppliedKind), read.Applied, buffer);
                break;
            case LocalKeys.SweptKind:
                ReplicaStore.PutSwept(batch, range, read.Swept, buffer);
                break;
            default:
                ReplicaStore.PutEntry(batch, range, Known(Assert.Single(read.Log)), buffer);
                break;
        }

        return [record[0], .. buffer.Written];
    }
}
