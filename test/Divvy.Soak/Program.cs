using Divvy.Soak;

return await SoakCommand.InvokeAsync(args, Console.Out, Console.Error);
