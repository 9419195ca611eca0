using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace OrleansGeo.Hosting;

/// <summary>
/// One thread for each core, which Linux runs after the other threads. If scans keep all cores busy at the usual priority, each step of a
/// request waits for a time slice of every scan on its core. The pool cannot lend its threads, because none could get its priority back.
/// </summary>
internal static partial class LowPriorityThreads
{
    /// <summary>The value of <c>nice</c> that gives a third of the usual share, so that scans advance on a busy machine too.</summary>
    public const int Niceness = 5;

    private static readonly BlockingCollection<IPiece> s_waiting =
        Start("scans", Environment.ProcessorCount, Niceness, static piece => piece.Run());

    // A continuation can make the pool start a thread, which inherits the priority. So a usual thread completes the tasks.
    private static readonly BlockingCollection<IPiece> s_ended = Start("ended scans", count: 1, niceness: 0, static piece => piece.End());

    private interface IPiece
    {
        void Run();

        void End();
    }

    /// <summary>Runs work on one of the threads. Pieces begin in the order of their calls.</summary>
    public static Task<T> RunAsync<T>(Func<T> work)
    {
        var piece = new Piece<T>(work, s_ended);
        s_waiting.Add(piece);
        return piece.Task;
    }

    private static BlockingCollection<IPiece> Start(string name, int count, int niceness, Action<IPiece> handle)
    {
        var pieces = new BlockingCollection<IPiece>();
        for (var i = 0; i < count; i++)
        {
#pragma warning disable RS0030 // These threads belong to the scheduler of real nodes, which the simulator replaces.
            new Thread(Work) { IsBackground = true, Name = name }.UnsafeStart();
#pragma warning restore RS0030
        }

        return pieces;

        void Work()
        {
            // Other systems would change the whole process.
            _ = OperatingSystem.IsLinux() ? Nice(niceness) : 0;
            while (true)
            {
                HandleNext();
            }
        }

        // A method of its own, so that a waiting thread does not keep its last piece alive.
        void HandleNext() => handle(pieces.Take());
    }

    [LibraryImport("libc", EntryPoint = "nice")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Nice(int increment);

    private sealed class Piece<T>(Func<T> work, BlockingCollection<IPiece> ended)
        : TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously), IPiece
    {
        private T? _result;
        private Exception? _failure;

        public void Run()
        {
            try
            {
                _result = work();
            }
            catch (Exception failure)
            {
                _failure = failure;
            }

            ended.Add(this);
        }

        public void End() => _ = _failure is null ? TrySetResult(_result!) : TrySetException(_failure);
    }
}
