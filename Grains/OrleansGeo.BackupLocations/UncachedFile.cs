using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace OrleansGeo.BackupLocations;

/// <summary>
/// Writes large files beside a database. They stay out of the cache of the operating system, where they would displace its files. A local
/// disk gets them piece by piece, so that a sync of the database waits for one piece, and not for megabytes.
/// </summary>
internal static unsafe partial class UncachedFile
{
    private const int Alignment = 4096;
    private const int DirectBytesMin = 64 << 10;
    private const int SetFlags = 4;
    private const int DontNeed = 4;

    // O_DIRECT, whose value depends on the processor; zero where it is not used.
    private static readonly int s_direct = !OperatingSystem.IsLinux() ? 0 : RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 0x4000,
        Architecture.Arm64 => 0x10000,
        _ => 0,
    };

    /// <summary>Creates a file, and syncs its content. The size of the pieces must be a multiple of 4 KiB.</summary>
    public static void Create(string path, ReadOnlySpan<byte> content, int pieceBytes)
    {
        // Over a network, each piece would wait for a round trip.
        var isDirect = s_direct != 0 && content.Length >= DirectBytesMin
            && new DriveInfo(Path.GetDirectoryName(path)!).DriveType == DriveType.Fixed;
        using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, preallocationSize: isDirect ? content.Length : 0);
        for (var done = isDirect ? WriteDirectly(file, content, pieceBytes) : 0; done < content.Length; done += pieceBytes)
        {
            RandomAccess.Write(file, content.Slice(done, Math.Min(pieceBytes, content.Length - done)), done);
            Thread.Yield();
        }

        RandomAccess.FlushToDisk(file);
        if (s_direct != 0)
        {
            _ = Advise(file, 0, 0, DontNeed);
        }
    }

    // Returns the number of bytes written: all whole blocks, or none if the file system cannot bypass its cache.
    private static int WriteDirectly(SafeFileHandle file, ReadOnlySpan<byte> content, int pieceBytes)
    {
        if (Control(file, SetFlags, s_direct) != 0)
        {
            return 0;
        }

        var aligned = NativeMemory.AlignedAlloc((nuint)pieceBytes, Alignment);
        try
        {
            RandomAccess.SetLength(file, content.Length);
            var whole = content.Length / Alignment * Alignment;
            for (var done = 0; done < whole; done += pieceBytes)
            {
                var piece = new Span<byte>(aligned, Math.Min(pieceBytes, whole - done));
                content.Slice(done, piece.Length).CopyTo(piece);
                RandomAccess.Write(file, piece, done);
            }

            return whole;
        }
        catch (IOException)
        {
            return 0; // Some file systems need a larger alignment. The normal write reports any other problem.
        }
        finally
        {
            NativeMemory.AlignedFree(aligned);
            _ = Control(file, SetFlags, 0);
        }
    }

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(SafeFileHandle file, int command, int value);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
